# Every container of every service is found through the DNS of the compose network: an A record per replica. The labels
# `node` and `role` come from the services themselves.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - /etc/prometheus/alerts.yml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ['alertmanager:9093']

scrape_configs:
  - job_name: hypercache
    dns_sd_configs:
      - names: [gateway, gateway-2, storage-node, coordinator-1, coordinator-2, coordinator-3]
        type: A
        port: 6380
        refresh_interval: 5s

  - job_name: prometheus
    static_configs:
      - targets: ['localhost:9090']
