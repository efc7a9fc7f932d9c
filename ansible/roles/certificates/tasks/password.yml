---
# Each cluster has its own, because the role may copy all data, from any address.
- name: Choose the password of the replication role
  ansible.builtin.shell:
    cmd: umask 077 && head -c 18 /dev/urandom | base64 >{{ primacy_password_file | quote }}
    creates: "{{ primacy_password_file }}"
  when: inventory_hostname == primacy_first_host and primacy_password_file is not ansible.builtin.exists
  delegate_to: localhost
  become: false

- name: Copy the password of the replication role
  ansible.builtin.copy:
    src: "{{ primacy_password_file }}"
    dest: /etc/primacy/replication.password
    owner: postgres
    mode: "0400"
  # With --check, a new password was reported but not chosen.
  when: primacy_certificates_exist and (not ansible_check_mode or primacy_password_file is ansible.builtin.exists)
  diff: false
