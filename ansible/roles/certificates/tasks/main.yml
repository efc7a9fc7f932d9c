---
# Everything secret is made on your own machine. With `creates`, --check reports what a command would do.
- name: Make a certificate authority
  ansible.builtin.command:
    cmd: "{{ primacy_command }} cert create-ca --dir {{ primacy_certificates | quote }}"
    creates: "{{ primacy_certificates }}/roots.pem"
  run_once: true
  delegate_to: localhost
  become: false

- name: Choose the password of the replication role
  ansible.builtin.shell:
    cmd: umask 077 && head -c 18 /dev/urandom | base64 >{{ primacy_certificates | quote }}/replication.password
    creates: "{{ primacy_certificates }}/replication.password"
  run_once: true
  delegate_to: localhost
  become: false

- name: Look for certificates that are missing, end soon, or are from a former authority
  ansible.builtin.shell:
    cmd: >-
      openssl x509 -noout -checkend {{ primacy_certificate_renewal_days * 86400 }} -in {{ file | quote }} &&
      if [ -f {{ authority | quote }} ]; then openssl verify -CAfile {{ authority | quote }} {{ file | quote }}; fi
  loop: "{{ primacy_own_certificates }}"
  loop_control:
    label: "{{ item.file }}"
  vars:
    authority: "{{ primacy_certificates }}/ca.pem"
    file: "{{ primacy_certificates }}/{{ item.file }}"
  register: primacy_valid
  changed_when: false
  failed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: Issue these certificates
  ansible.builtin.command:
    cmd: >-
      {{ primacy_command }} cert issue {{ item.item.holder }} --host {{ primacy_address }}
      --days {{ primacy_certificate_days }} --dir {{ primacy_certificates | quote }}
    creates: /never
  loop: "{{ primacy_valid.results | rejectattr('rc', 'eq', 0) }}"
  loop_control:
    label: "{{ item.item.file }}"
  delegate_to: localhost
  become: false

- name: Make the directory of the certificates
  ansible.builtin.file:
    path: /etc/primacy/tls
    state: directory
    mode: "0755"
  when: "'roots.pem' not in primacy_found.stdout | default('')"

- name: Copy the trusted authorities
  ansible.builtin.copy:
    src: "{{ primacy_certificates }}/roots.pem"
    dest: /etc/primacy/tls/roots.pem
    mode: "0644"
  when: primacy_certificates_exist

- name: Copy the certificates of this host
  ansible.builtin.copy:
    src: "{{ primacy_certificates }}/{{ item.file }}"
    dest: "/etc/primacy/tls/{{ item.file }}"
    owner: "{{ item.owner }}"
    mode: "0400"
  loop: "{{ primacy_own_certificates | selectattr('owner', 'defined') }}"
  loop_control:
    label: "{{ item.file }}"
  # With --check, a new certificate was reported but not issued.
  when: primacy_certificates_exist and (not ansible_check_mode or (primacy_certificates ~ '/' ~ item.file) is ansible.builtin.exists)
  diff: false

- name: Copy the password of the replication role
  ansible.builtin.copy:
    src: "{{ primacy_certificates }}/replication.password"
    dest: /etc/primacy/replication.password
    owner: postgres
    mode: "0400"
  when: primacy_certificates_exist and primacy_is_node
  diff: false
