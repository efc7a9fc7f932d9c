---
- name: Choose the standbys that are kept, and pack the new catalogs
  primacy.postgresql.major_upgrade_step:
    step: pack
    given:
      stopped: "{{ primacy_stopped_standbys }}"
  register: primacy_packed
  ignore_errors: true
  ignore_unreachable: true
  when: inventory_hostname == primacy_old_primary and not primacy_problems

# The catalogs pass through this machine, because the hosts may have no SSH to each other. They contain the hashes of passwords.
- name: Make a private directory for the catalogs
  ansible.builtin.tempfile:
    state: directory
    prefix: primacy-catalogs.
  register: primacy_transit
  ignore_errors: true
  when: primacy_kept | length > 0
  run_once: true
  delegate_to: localhost
  become: false

- name: Fetch the catalogs
  ansible.builtin.fetch:
    src: /var/lib/primacy/major-upgrade/catalogs.zip
    dest: "{{ primacy_transit.path }}/"
    flat: true
  register: primacy_fetched
  ignore_errors: true
  ignore_unreachable: true
  when: primacy_packed.kept | default([]) and not primacy_problems

- name: Send the catalogs to the standbys
  ansible.builtin.copy:
    src: "{{ primacy_transit.path }}/catalogs.zip"
    dest: /var/lib/primacy/major-upgrade/catalogs.zip
    owner: postgres
    mode: "0600"
  diff: false
  register: primacy_sent
  ignore_errors: true
  ignore_unreachable: true
  when: inventory_hostname in primacy_kept and not primacy_problems

- name: Delete the catalogs on this machine
  ansible.builtin.file:
    path: "{{ primacy_transit.path }}"
    state: absent
  failed_when: false # the servers are down
  when: primacy_transit.path is defined
  run_once: true
  delegate_to: localhost
  become: false

- name: Link the tables of each standby into the new catalogs
  primacy.postgresql.major_upgrade_step:
    step: link
  register: primacy_linked
  ignore_errors: true
  ignore_unreachable: true
  when: inventory_hostname in primacy_kept and not primacy_problems
