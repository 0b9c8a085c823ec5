"""Uses every time series command of redis-py through two gateways, and prints the results as JSON."""
import json
import sys

import redis

first, last = (redis.Redis.from_url(url, decode_responses=True).ts() for url in sys.argv[1:3])
first.create("hall", retention_msecs=60000, duplicate_policy="last", labels={"kind": "heat"})
first.create("total", uncompressed=True)
first.createrule("hall", "total", "sum", 10)
first.add("attic", 1, 8, labels={"kind": "heat"})
first.alter("attic", retention_msecs=5000)
results = {"added": last.madd([("hall", 1, 1.5), ("hall", 2, 2), ("attic", 2, 9)])}
with first.pipeline() as pipeline:
    results["piped"] = pipeline.incrby("hall", 3, timestamp=11).decrby("hall", 1, timestamp=12).execute()
results["total"] = last.get("total")
results["ranges"] = [last.range("hall", "-", "+", aggregation_type="max", bucket_size_msec=10), last.revrange("hall", 0, 20, count=1)]
results["keys"] = last.queryindex(["kind=heat"])
results["newest"] = last.mget(["kind=heat"], with_labels=True)
results["grouped"] = last.mrange(0, 2, ["kind=heat"], groupby="kind", reduce="sum")
results["reversed"] = last.mrevrange("-", "+", ["kind=heat"], count=1)
info = last.info("hall")
results["info"] = [info.total_samples, info.retention_msecs, info.labels, info.rules, info.duplicate_policy]
results["removed"] = [first.deleterule("hall", "total"), first.delete("hall", 0, 10)]
print(json.dumps(results))
