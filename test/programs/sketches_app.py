"""Uses the cf, cms, topk and tdigest APIs of redis-py through two gateways, and prints the results as JSON."""
import json
import sys

import redis

first, last = (redis.Redis.from_url(url, decode_responses=True) for url in sys.argv[1:3])
binary = redis.Redis.from_url(sys.argv[1])
results = {}

cf = first.cf()
results["cf"] = [
    cf.create("seen", 1000, expansion=2, bucket_size=4, max_iterations=30),
    cf.add("seen", "a"),
    cf.addnx("seen", "a"),
    cf.insert("seen", ["a", "b"], nocreate=True),
    cf.insertnx("seen", ["b", "c"], capacity=100),
    cf.delete("seen", "b"),
    last.cf().exists("seen", "b"),
    last.cf().mexists("seen", "a", "b"),
    cf.info("seen").insertedNum,
]
iterator, chunk = binary.cf().scandump("seen", 0)
while iterator != 0:
    binary.cf().loadchunk("copy", iterator, chunk)
    iterator, chunk = binary.cf().scandump("seen", iterator)
results["cf"].append(cf.count("copy", "a"))

cms = first.cms()
results["cms"] = [
    cms.initbydim("day", 2000, 7),
    cms.initbyprob("week", 0.001, 0.01),
    cms.incrby("day", ["a"], [3]),
    cms.merge("week", 1, ["day"], [7]),
    last.cms().query("week", "a", "b"),
    cms.info("week").count,
]

topk = first.topk()
results["topk"] = [
    topk.reserve("top", 2, 50, 4, 0.9),
    topk.add("top", "a", "b", "b"),
    topk.incrby("top", ["c"], [5]),
    topk.query("top", "a", "c"),
    topk.count("top", "c"),
    last.topk().list("top", withcount=True),
    float(topk.info("top").decay),
]

digest = first.tdigest()
results["tdigest"] = [
    digest.create("part", 200),
    digest.add("part", [1, 2, 3, 4.5]),
    digest.merge("all", 1, "part", compression=300, override=True),
    last.tdigest().min("all"),
    digest.max("all"),
    digest.trimmed_mean("all", 0.25, 0.75),
    digest.quantile("all", 0, 0.5),
    digest.cdf("all", 2.5),
    digest.rank("all", 0, 3),
    digest.revrank("all", 3),
    digest.byrank("all", 1),
    digest.byrevrank("all", 0),
    digest.reset("all"),
    digest.info("all").compression,
]
print(json.dumps(results))
