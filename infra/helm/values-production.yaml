# The recommended production setup (docs/deployment-guide.md): a durable store with history, three NATS servers, and logins.
# It repeats the defaults that the setup depends on. The chart generates the passwords.
cluster:
  replicationFactor: 3
  durable: true
  history: 24h
  # At least three times a node's entries, which may take 1.2 GiB of its 2 GiB.
  maxHistory: 4gb

storage:
  # Checkpoints and the log need 4.3 GiB. The history needs up to 6.1 GiB, and 12 GiB during a restore.
  persistence: { size: 20Gi }

auth:
  enabled: true

nats:
  replicas: 3
  auth: users
