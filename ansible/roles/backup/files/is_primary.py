"""Tells systemd whether the primary is on this host: 0 runs the service, 1 skips it, and 255 lets it fail.

It asks the agent, because a replaced primary may still look like a primary to pgBackRest.
"""

import http.client
import sys
import time

# The agent may be restarting.
deadline = time.monotonic() + 60
while True:
    try:
        agent = http.client.HTTPConnection("localhost", 8008, timeout=30)
        agent.request("GET", "/primary")
        answer = agent.getresponse().status
    except (OSError, http.client.HTTPException) as error:
        answer = error
    if answer == 200:
        sys.exit(0)
    if answer == 503:
        print("The primary is not on this host, so there is nothing to do here.")
        sys.exit(1)
    if time.monotonic() > deadline:
        print(f"Nothing was done, because the agent does not say whether the primary is here ({answer}). See: systemctl status primacy-agent")
        sys.exit(255)
    time.sleep(2)
