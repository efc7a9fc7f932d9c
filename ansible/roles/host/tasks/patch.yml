---
- name: Update and reboot
  when: primacy_patches.is_due
  block:
    - name: Wait for running backups
      primacy.postgresql.patch_host:
        step: await_backups
        run: "{{ primacy_patch_run }}"
        seconds: "{{ primacy_wait_timeout }}"

    # Before the update, so that a primary never runs with replaced libraries.
    - name: Make sure that the cluster can do without this host, and move the primary away
      primacy.postgresql.patch_cluster:
        step: leave
        host: "{{ primacy_patched_host }}"
        before: "{{ primacy_status_of_cluster.epoch | default(0) }}"
      environment: "{{ primacy_environment }}"
      register: primacy_left
      delegate_to: localhost
      become: false

    - name: Update the packages, and let them restart nothing
      primacy.postgresql.patch_host:
        step: update
        run: "{{ primacy_patch_run }}"

    - name: Send new clients to the other poolers, and wait for the old ones to leave
      primacy.postgresql.patch_host:
        step: drain
        run: "{{ primacy_patch_run }}"
        ports: "{{ primacy_drained_ports }}"
        seconds: "{{ drain_seconds | default(60) }}"
      when: primacy_drained_poolers | length > 0

    # The next two tasks have short timeouts, because the pooler refuses clients meanwhile.
    - name: Make sure that the cluster can still do without this host
      primacy.postgresql.patch_cluster:
        step: confirm
        host: "{{ primacy_patched_host | combine({'seconds': 30}) }}"
        before: "{{ primacy_left.epoch }}"
      environment: "{{ primacy_environment }}"
      delegate_to: localhost
      become: false

    - name: Make sure that no backup and no other run has begun, and that the other poolers are open
      primacy.postgresql.patch_host:
        step: confirm
        run: "{{ primacy_patch_run }}"
        ports: "{{ primacy_drained_ports }}"
        seconds: 0

    - name: Reboot
      ansible.builtin.reboot:
        boot_time_command: "{{ primacy_boot_command }}"
        reboot_timeout: "{{ [primacy_wait_timeout | int, 600] | max }}"
  rescue:
    # A run that was taken over ends here, without the advice to start it again.
    - name: Let clients use the poolers of this host again
      primacy.postgresql.patch_host:
        step: admit
        run: "{{ primacy_patch_run }}"

    - name: Stop the round
      ansible.builtin.fail:
        msg: >-
          {{ ansible_failed_result.msg | default('') }} The round stops at {{ inventory_hostname }}{{ ', which may have new packages without a reboot'
          if primacy_left.epoch is defined else '' }}. To continue it, run the playbook again.

- name: Wait until the cluster is fully redundant, and the node's cache is warm
  primacy.postgresql.patch_cluster:
    step: return
    host: "{{ primacy_patched_host }}"
    before: "{{ primacy_left.epoch | default(primacy_status_of_cluster.epoch | default(0)) }}"
  environment: "{{ primacy_environment }}"
  delegate_to: localhost
  become: false

- name: Mark this host as done
  primacy.postgresql.patch_host:
    step: end
    run: "{{ primacy_patch_run }}"
    units: "{{ primacy_poolers + primacy_virtual_ip_units }}"
