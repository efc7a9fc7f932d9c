# An inventory for servers that run already. Copy this file beside the release's files, and change the names.
all:
  vars:
    ansible_user: root
    ansible_pipelining: true # faster
    ansible_python_interpreter: /usr/bin/python3
    primacy_package: "{{ inventory_dir }}/primacy_0.1.0_amd64.deb" # for Rocky or RHEL: primacy-0.1.0-1.x86_64.rpm
    primacy_cluster: orders
    primacy_configuration:
      failover:
        delay: 5s # how long a silent primary is waited for; on physical hosts: 1200ms

# The hosts that decide about failovers: three or five. They can be other hosts than the nodes.
primacy_managers:
  hosts:
    pg1:
    pg2:
    pg3:

# The hosts of the primary and of all its standbys, in any order.
primacy_nodes:
  hosts:
    pg1:
    pg2:
    pg3:
