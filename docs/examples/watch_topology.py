"""Prints the primary of a cluster whenever it changes: watch_topology.py CLUSTER MANAGER,MANAGER,...

`docs/examples/run python` generates the package primacy.v1, and runs this against the playground.
"""
import itertools
import os
import random
import signal
import sys
import time

import grpc
from primacy.v1 import topology_pb2

signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C prints no traceback
cluster, managers = sys.argv[1:]
seen = topology_pb2.TopologyPoint(cluster=cluster)
printed = None
backoff = 0.1
# Without pings, a manager whose host is lost would never be noticed. A manager allows one a second.
PINGS = [("grpc.keepalive_time_ms", 2000), ("grpc.keepalive_timeout_ms", 2000), ("grpc.http2.max_pings_without_data", 0)]


def connect(manager):
    """For managers with TLS, ROOTS names roots.pem and CERTIFICATE names client-NAME.pem."""
    if "CERTIFICATE" not in os.environ:
        return grpc.insecure_channel(manager, PINGS)
    with open(os.environ["ROOTS"], "rb") as roots, open(os.environ["CERTIFICATE"], "rb") as file:
        own = file.read()
        return grpc.secure_channel(manager, grpc.ssl_channel_credentials(roots.read(), own, own), PINGS)


addresses = managers.split(",")
random.shuffle(addresses)  # so that the managers share the subscribers
for manager in itertools.cycle(addresses):
    # With `seen`, a manager that is behind sends nothing older.
    request = topology_pb2.WatchTopologyRequest(cluster=cluster, seen=[seen])
    try:
        with connect(manager) as channel:
            watch = channel.unary_stream("/primacy.v1.TopologyService/Watch", response_deserializer=topology_pb2.WatchTopologyResponse.FromString)
            for event in watch(request.SerializeToString()):
                if event.HasField("topology"):
                    topology = event.topology
                    line = f"epoch {topology.epoch}: the primary is {topology.primary.address}"
                    # Write to a primary only while it is certain.
                    if topology.primary.certain and line != printed:
                        print(line, flush=True)
                        printed = line
                    seen.epoch, seen.revision = topology.epoch, topology.revision
                elif event.HasField("heartbeat") and not event.heartbeat.has_leader:
                    break  # this manager may be cut off from the others
                elif event.HasField("heartbeat"):
                    backoff = 0.1
    except grpc.RpcError as error:
        print(f"{manager}: {error.details()}", file=sys.stderr)
    # Without the jitter and the growing pause, a crowd of subscribers would keep a busy manager busy.
    time.sleep(random.uniform(backoff / 2, backoff))
    backoff = min(2 * backoff, 5)
