# Configuration of Prometheus for a cluster. Replace the targets by your nodes.
global:
  evaluation_interval: 15s

scrape_configs:
  - job_name: quorder
    scrape_interval: 5s
    # With access control, the nodes need the token of any principal.
    #authorization: {credentials_file: /etc/prometheus/quorder.token}
    static_configs:
      - targets: [10.0.0.1:7401, 10.0.0.2:7401, 10.0.0.3:7401]
        # With several clusters, give all targets of all three jobs this label.
        #labels: {cluster: graz}

  # The addresses of --metrics-listen. Without gateways, delete this job.
  - job_name: quorder-gate
    scrape_interval: 5s
    static_configs:
      - targets: [10.0.0.9:7481]

  # The addresses of --metrics-listen. Without relays, delete this job.
  - job_name: quorder-relay
    static_configs:
      - targets: [10.0.0.9:7490]

rule_files:
  - alerts.yml

# Prometheus only lists alerts on its own page. Notifications need an Alertmanager, which sends
# them to a pager, mail or chat. Run one, enter its address here, and uncomment these lines.
#alerting:
#  alertmanagers:
#    - static_configs:
#        - targets: [10.0.0.8:9093]
