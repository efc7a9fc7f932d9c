manager:
  id: m1
  data_dir: /var/lib/primacy/manager
  peers:
    - {id: m1, api: "127.0.0.1:7400", raft: "127.0.0.1:7401", http: "127.0.0.1:7402"}
    - {id: m2, api: "127.0.0.1:7410", raft: "127.0.0.1:7411", http: "127.0.0.1:7412"}
    - {id: m3, api: "127.0.0.1:7420", raft: "127.0.0.1:7421", http: "127.0.0.1:7422"}
agent:
  cluster: orders
  node: pg1
  managers: ["127.0.0.1:7400", "127.0.0.1:7410", "127.0.0.1:7420"]
  state_dir: /var/lib/primacy/agent
  http: "127.0.0.1:8008"
  health: "10.0.0.11:8009"
  health_tls: {cert_file: /etc/ssl/pg1.crt, key_file: /etc/ssl/pg1.key}
  postgres:
    bin_dir: /usr/lib/postgresql/15/bin
    data_dir: /var/lib/postgresql/15/main
    listen: "10.0.0.11:5432"
    address: "pg1.example:5432"
    replication_address: "10.1.0.11:5432"
    start: direct
    admin: {socket: /var/run/postgresql, user: postgres}
    replication: {user: primacy_replication, password_file: /etc/primacy/replication.password}
    parameters: {shared_buffers: 4GB}
    hba: ["host all all samenet scram-sha-256"]
  tags: {zone: a, promotion: prefer}
  watchdog: {device: /dev/watchdog0}
  on_role_change: {command: /usr/local/bin/update-dns, timeout: 30s}
log: {level: info, format: text}
