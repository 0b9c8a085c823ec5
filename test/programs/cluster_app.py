"""Writes with redis-py in cluster mode until STOP_FILE exists, then prints what it reads back."""
import json
import os
import sys
import time

import redis
from redis.cluster import RedisCluster


def name_library(connection):
    """Releases from 5.0 on do this themselves."""
    connection.send_command("CLIENT", "SETINFO", "LIB-NAME", "redis-py")
    connection.read_response()


# redis-py 4.3 cannot refresh its map once its first startup node is dead, so it keeps the node that stays up.
options = {"redis_connect_func": name_library, "dynamic_startup_nodes": False} if redis.VERSION < (5,) else {}
client = RedisCluster(host="127.0.0.1", port=int(os.environ["PORT"]), **options)
print("connected", file=sys.stderr, flush=True)
while not os.path.exists(os.environ["STOP_FILE"]):
    time.sleep(0.1)
    for i in range(20):
        try:
            client.set(f"py:{i}", i)
        except Exception as error:  # A command in flight on a killed node can fail.
            print(repr(error), file=sys.stderr)
print(json.dumps({"values": [int(client.get(f"py:{i}")) for i in range(20)], "primaries": len(client.get_primaries())}))
