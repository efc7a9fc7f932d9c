"""Gives the roles the same session settings as the modules have."""

from ..module_utils.session import build_environment

DOCUMENTATION = """
name: session_environment
short_description: Returns libpq's variables for a superuser's session
description: With them, no setting of a database or a role steers the session.
author: Primacy
options:
  _input:
    description: The major version of the server.
    type: int
    required: true
"""


class FilterModule:
    def filters(self):
        return dict(session_environment=build_environment)
