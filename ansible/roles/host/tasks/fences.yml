---
- name: Give the watchdog to the agent
  when: primacy_is_node and primacy_watchdog | length > 0
  block:
    - name: Make the directory of udev's rules
      ansible.builtin.file:
        path: /etc/udev/rules.d
        state: directory
        mode: "0755"

    - name: Give the watchdog to the user postgres at each boot
      ansible.builtin.copy:
        dest: /etc/udev/rules.d/60-primacy-watchdog.rules
        content: |
          KERNEL=="{{ primacy_watchdog.device | basename }}", OWNER="postgres", MODE="0600"
        mode: "0644"

    # This does not open the device. It fails if the driver is not loaded.
    - name: Give it to that user now
      ansible.builtin.file:
        path: "{{ primacy_watchdog.device }}"
        owner: postgres
        mode: "0600"

- name: Write the passwords of the fence commands
  ansible.builtin.copy:
    dest: /etc/primacy/fence-{{ item }}.secrets
    content: |
      {% for name, value in hostvars[item].primacy_fence.secrets.items() %}
      {{ name }}={{ value }}
      {% endfor %}
    owner: primacy
    mode: "0400"
  loop: "{{ primacy_fenced_hosts }}"
  when: primacy_is_manager and 'secrets' in hostvars[item].primacy_fence
  no_log: true
  diff: false
