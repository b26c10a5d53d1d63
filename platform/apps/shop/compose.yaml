# A product with a public address, a database, a queue, a migration, a nightly job and shared files.
x-app: &app
  image: ${TERRACE_ACCOUNT:-0}.dkr.ecr.${TERRACE_REGION:-x}.amazonaws.com/${TERRACE_CLUSTER:-c}/shop:${TAG:-latest}
  secrets: [database_url]
  volumes: ["uploads:/uploads"]
services:
  web:
    <<: *app
    healthcheck: { test: [CMD, sh, bin/check], interval: 5s }
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { replicas: 2, labels: { terrace.https: "shop.${DOMAIN:-example.com}:8080" } }
  worker: { <<: *app, command: [sh, bin/queue] }
  migrate: { <<: *app, command: [sh, bin/migrate] }
  report:
    <<: *app
    command: [sh, bin/report]
    profiles: [jobs]
    deploy: { labels: { terrace.schedule: "0 3 * * *" } }
volumes: { uploads: { labels: { terrace.shared: "true" } } }
secrets: { database_url: { external: true } }
