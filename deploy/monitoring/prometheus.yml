# Prometheus beside deploy/docker-compose.yml (--profile monitoring);
# prometheus.tls.yml is for clusters with TLS and authentication.
global:
  scrape_interval: 10s
  evaluation_interval: 10s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: trireme
    static_configs:
      - targets: ['zone-a:7480', 'zone-b:7480', 'zone-c:7480']
