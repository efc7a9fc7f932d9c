---
# Everything secret is made on your own machine. With `creates`, --check reports what a command would do.
- name: Make a certificate authority
  ansible.builtin.command:
    cmd: "{{ primacy_command }} cert create-ca --dir {{ primacy_certificates | quote }}"
    creates: "{{ primacy_certificates }}/roots.pem"
  when: (primacy_certificates ~ '/roots.pem') is not ansible.builtin.exists
  run_once: true
  delegate_to: localhost
  become: false

# The commands on your machine need a directory with only one operator's certificate.
- name: Make a directory for the certificates of root on the nodes
  ansible.builtin.shell:
    cmd: cd {{ primacy_certificates | quote }} && mkdir -p -m 700 nodes && ln -sf ../ca.pem ../roots.pem nodes/
    creates: "{{ primacy_certificates }}/nodes/roots.pem"
  when: (primacy_certificates ~ '/nodes/roots.pem') is not ansible.builtin.exists
  run_once: true
  delegate_to: localhost
  become: false

- name: Look for certificates that are missing, end soon, lack a name, or are from a former authority
  primacy.postgresql.find_valid_certificates:
    directory: "{{ primacy_certificates }}"
    certificates: "{{ primacy_own_certificates }}"
    days: "{{ primacy_certificate_renewal_days }}"
  register: primacy_valid
  delegate_to: localhost
  become: false

- name: Issue these certificates
  ansible.builtin.command:
    cmd: >-
      {{ primacy_command }} cert issue {{ item.holder }} --host {{ item.names | default([primacy_address]) | unique | join(',') | quote }}
      --days {{ primacy_certificate_days }} --dir {{ (primacy_certificates ~ '/' ~ item.file) | dirname | quote }}
    creates: /never
  loop: "{{ primacy_own_certificates | rejectattr('file', 'in', primacy_valid.files) }}"
  loop_control:
    label: "{{ item.file }}"
  delegate_to: localhost
  become: false

- name: Make the directory of the certificates
  ansible.builtin.file:
    path: /etc/primacy/tls
    state: directory
    mode: "0755"
  when: not primacy_found.has_roots

- name: Make or remove the directory of root's certificate
  ansible.builtin.shell:
    cmd: "{{ 'install -d -m 700 /etc/primacy/operator && ln -s ../tls/roots.pem /etc/primacy/operator/'
      if primacy_has_root_certificate else 'rm -r /etc/primacy/operator' }}" # noqa: command-instead-of-shell
    creates: /never
  when: primacy_has_root_certificate != primacy_found.has_operator_directory and primacy_is_node

- name: Copy the trusted authorities, and the certificates of this host
  ansible.builtin.copy:
    src: "{{ source }}"
    dest: "{{ target }}"
    owner: "{{ item.owner }}"
    mode: "0{{ item.mode | default(400) }}"
  vars:
    source: "{{ primacy_certificates }}/{{ item.file }}"
    target: "/etc/primacy/{{ item.directory | default('tls') }}/{{ item.file | basename }}"
    checksum: "{{ lookup('ansible.builtin.file', source, rstrip=false) | hash('sha256') }}"
  loop: "{{ [{'file': 'roots.pem', 'owner': 'root', 'mode': 644}] + primacy_own_certificates | selectattr('owner', 'defined') }}"
  loop_control:
    label: "{{ item.file }}"
  when:
    # With --check, a new certificate was reported but not issued.
    - primacy_certificates_exist and (not ansible_check_mode or source is ansible.builtin.exists)
    # The module would ask the host twice for each file.
    - primacy_found.certificates.get(target) != dict(owner=item.owner, mode=item.mode | default(400) | string, checksum=checksum)
  diff: false

# A command refuses to choose between two operators' certificates.
- name: Remove root's certificate of the other kind
  ansible.builtin.file:
    path: "{{ former }}"
    state: absent
  vars:
    former: "/etc/primacy/operator/operator-{{ primacy_limited_root if primacy_is_manager else primacy_unlimited_root }}.pem"
  when: primacy_has_root_certificate and former in primacy_found.certificates

- name: Give the nodes their cluster's replication password
  ansible.builtin.import_tasks: password.yml
  when: primacy_is_node

- name: Write the client file on your machine
  when: inventory_hostname == ansible_play_hosts_all[0] and wanted != primacy_usual_client
  vars:
    wanted: "{{ (primacy_usual_client if primacy_client_file == primacy_usual_client_file else {})
      | combine({'managers': primacy_manager_addresses, 'certificates': primacy_certificates | realpath}) }}"
  delegate_to: localhost
  become: false
  block:
    - name: Make the directory of the client file
      ansible.builtin.file:
        path: "{{ primacy_client_file | realpath | dirname }}"
        state: directory
        mode: u+rwx

    - name: Write the client file
      ansible.builtin.copy:
        content: "{{ wanted | default({}) | to_nice_yaml }}"
        dest: "{{ primacy_client_file | realpath }}"
        mode: "0644"
