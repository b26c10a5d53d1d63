# Prometheus, and Grafana at port 3000 of an admiral node, with a dashboard of the cluster.
services:
  prometheus:
    image: prom/prometheus:v3.15.1
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.retention.time=30d
      - --storage.tsdb.retention.size=8GB
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
    volumes:
      - prometheus:/prometheus
      # The agent keeps the list of nodes there.
      - /var/lib/terrace/metrics:/etc/prometheus/targets:ro
    deploy:
      placement:
        constraints:
          - node.labels.role == admiral

  grafana:
    image: grafana/grafana:13.2.2
    ports:
      - target: 3000
        published: 3000
        mode: host
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/cluster.json
    configs:
      - source: source
        target: /etc/grafana/provisioning/datasources/prometheus.yaml
      - source: dashboards
        target: /etc/grafana/provisioning/dashboards/cluster.yaml
      - source: cluster
        target: /etc/grafana/dashboards/cluster.json
    secrets:
      - password
    volumes:
      - grafana:/var/lib/grafana
    deploy:
      placement:
        constraints:
          - node.labels.role == admiral

  # CPU, memory and disks of every node that runs containers.
  node:
    image: prom/node-exporter:v1.12.1
    command: ["--path.rootfs=/host"]
    # SELinux on Fedora CoreOS would not let it read the node's folders.
    security_opt: [label=disable]
    networks:
      - host
    volumes:
      - type: bind
        source: /
        target: /host
        read_only: true
        bind:
          propagation: rslave
    deploy:
      mode: global

networks:
  host:
    external: true

volumes:
  prometheus:
  grafana:

configs:
  prometheus:
    file: ./prometheus.yml
  cluster:
    file: ./cluster.json
  source:
    content: |
      apiVersion: 1
      datasources:
        - name: Prometheus
          uid: prometheus
          type: prometheus
          url: http://prometheus:9090
          isDefault: true
  dashboards:
    content: |
      apiVersion: 1
      providers:
        - name: cluster
          options:
            path: /etc/grafana/dashboards

secrets:
  password:
    external: true
