# Configuration of Prometheus for a cluster. Replace the targets by your nodes.
scrape_configs:
  - job_name: quorder
    scrape_interval: 5s
    static_configs:
      - targets: [10.0.0.1:7401, 10.0.0.2:7401, 10.0.0.3:7401]

  # Gateways that serve HTTPS report when their certificate expires. Without such gateways, delete this job.
  - job_name: quorder-gate
    scheme: https
    # tls_config: {ca_file: /etc/quorder/ca.pem}
    static_configs:
      - targets: [10.0.0.9:7480]

  # The addresses of --metrics-listen. Without relays, delete this job.
  - job_name: quorder-relay
    static_configs:
      - targets: [10.0.0.9:7490]

rule_files:
  - alerts.yml
