# Routes critical alerts to `pager` and the rest to `chat`. The receivers notify nobody until you uncomment and adapt
# their examples; alerts still show in Alertmanager's web page. Check changes with `amtool check-config`.
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    - matchers: ['severity="critical"']
      receiver: pager
      group_wait: 10s
      repeat_interval: 1h

receivers:
  - name: pager
    # webhook_configs:
    #   - url: https://pager.example.com/alerts
  - name: chat
    # slack_configs:
    #   - api_url_file: /etc/alertmanager/slack-webhook-url
    #     channel: '#hypercache'
    #     send_resolved: true
    #     text: "{{ range .Alerts }}{{ .Annotations.summary }}. Runbook: {{ .Annotations.runbook_url }}\n{{ end }}"

# A cause silences its symptoms.
inhibit_rules:
  - source_matchers: ['alertname="HyperCacheNoQuorum"']
    target_matchers: ['alertname=~"HyperCache(CoordinatorMissing|FrequentElections|MovesStuck)"']
  - source_matchers: ['alertname="HyperCacheLogUnwritable"']
    target_matchers: ['alertname=~"HyperCache(LogErrors|LogBacklog|CheckpointsFailing)"']
    equal: [node]
  - source_matchers: ['alertname="HyperCacheWritesRefused"']
    target_matchers: ['alertname="HyperCacheMemoryFull"']
    equal: [node, store]
