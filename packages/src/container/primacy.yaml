# What all three nodes have in common. run-node adds their names.
insecure_network: accepted
manager:
  data_dir: /var/lib/primacy/manager
  peers:
    - {id: m1, api: "pg1:7400", raft: "pg1:7401", http: "pg1:7402"}
    - {id: m2, api: "pg2:7400", raft: "pg2:7401", http: "pg2:7402"}
    - {id: m3, api: "pg3:7400", raft: "pg3:7401", http: "pg3:7402"}
agent:
  cluster: demo
  managers: ["pg1:7400", "pg2:7400", "pg3:7400"]
  state_dir: /var/lib/primacy/agent
  http: "0.0.0.0:8008"
  postgres:
    bin_dir: /usr/local/pgsql/bin
    data_dir: /var/lib/primacy/data
    listen: "*:5432"
    replication: {password_file: /var/lib/primacy/replication.password}
