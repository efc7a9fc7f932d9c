#!/usr/bin/python
"""Does one step of a major upgrade on one host."""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.major_upgrade.runner import install, run_step

DOCUMENTATION = """
module: major_upgrade_step
short_description: Does one step of the playbook major_upgrade
description: Only for that playbook, which keeps the steps of all hosts in a safe order.
author: Primacy
options:
  step:
    description: The name of the step.
    type: str
    required: true
  given:
    description: What the step needs to know.
    type: dict
    default: {}
"""


def main():
    module = AnsibleModule(dict(step=dict(required=True), given=dict(type="dict", default={})), supports_check_mode=True)
    result = run_step(module.params["step"], module.params["given"])
    if module.params["step"] == "look":
        result["command"] = install()
    module.exit_json(**result)


if __name__ == "__main__":
    main()
