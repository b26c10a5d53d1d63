# A web server on every worker, which answers "hello" on port 8080.
services:
  web:
    image: busybox:1.37
    command: sh -c "mkdir -p /www && echo hello >/www/index.html && exec httpd -f -v -p 8080 -h /www"
    stop_signal: SIGKILL
    ports:
      - {target: 8080, published: 8080, mode: host}
    deploy:
      mode: global
      endpoint_mode: dnsrr
      placement:
        constraints: [node.labels.role == worker]
