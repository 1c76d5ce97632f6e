# Alertmanager template: all alerts go to Slack, and critical ones also by e-mail. Replace the addresses.
global:
  smtp_smarthost: "mail.example.com:587"
  smtp_from: "tallyring@example.com"
  slack_api_url_file: /etc/alertmanager/slack-webhook

route:
  receiver: slack
  group_by: [cluster, alertname]
  group_wait: 10s
  repeat_interval: 4h
  routes:
    - matchers: ['severity = "critical"']
      receiver: slack-and-mail

receivers:
  - name: slack
    slack_configs: &slack
      - channel: "#tallyring"
        send_resolved: true
        title: "{{ .Status | toUpper }} {{ .CommonLabels.alertname }} ({{ .CommonLabels.cluster }})"
        text: "{{ range .Alerts }}{{ .Annotations.summary }}\nRunbook: {{ .Annotations.runbook }}\n{{ end }}"
  - name: slack-and-mail
    slack_configs: *slack
    email_configs:
      - to: "on-call@example.com"
        send_resolved: true
