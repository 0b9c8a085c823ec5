# The recommended production setup (docs/deployment-guide.md): a durable store with history, three NATS servers, and logins.
# It repeats the defaults that the setup depends on. The chart generates the passwords.
cluster:
  replicationFactor: 3
  durable: true
  history: 24h

auth:
  enabled: true

nats:
  replicas: 3
  auth: users
