#!/usr/bin/python
"""Finds the certificates that need not be issued again."""

import re
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import succeeds

DOCUMENTATION = """
module: find_valid_certificates
short_description: Leaves out the certificates that are missing, end soon, lack a name, or are from a former authority
description: It runs on the operator's machine, and changes nothing. Without the authority's file C(ca.pem), it checks only the end.
author: Primacy
options:
  directory:
    description: The directory with the certificates.
    type: path
    required: true
  certificates:
    description: Each has a C(file) below I(directory), and may have the C(names) and addresses for which it must be valid.
    type: list
    elements: dict
    required: true
  days:
    description: For so many days a certificate must remain valid.
    type: int
    required: true
"""

RETURN = """
files:
  description: The C(file) of each certificate that can stay.
  type: list
"""

IP_ADDRESS = re.compile(r"[0-9.]+|.*:.*")


def is_valid(file, names, authority, days):
    if not succeeds("openssl", "x509", "-noout", "-checkend", days * 86400, "-in", file):
        return False
    if not authority.is_file():
        return True
    checks = [["-verify_ip" if IP_ADDRESS.fullmatch(name) else "-verify_hostname", name] for name in names]
    return all(succeeds("openssl", "verify", "-CAfile", authority, *check, file) for check in checks or [[]])


def main():
    module = AnsibleModule(dict(directory=dict(type="path", required=True), certificates=dict(type="list", elements="dict", required=True),
                                days=dict(type="int", required=True)), supports_check_mode=True)
    directory = Path(module.params["directory"]).absolute()
    module.exit_json(files=[each["file"] for each in module.params["certificates"]
                            if is_valid(directory / each["file"], each.get("names", []), directory / "ca.pem", module.params["days"])])


if __name__ == "__main__":
    main()
