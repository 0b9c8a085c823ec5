"""Uses Django's cache through each URL in the arguments, and prints the results as JSON."""
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from django.conf import settings
from django.core.cache import caches

URLS = sys.argv[1:]
settings.configure(CACHES={url: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url} for url in URLS})


def cache(index):
    return caches[URLS[index % len(URLS)]]


def increment_under_lock(index):
    with cache(index).lock("lock"):
        cache(index).set("guarded", cache(index).get("guarded") + 1)


items = {f"item:{i}": {"number": i} for i in range(50)}
cache(0).set_many({**items, "counter": 0, "guarded": 0})
with ThreadPoolExecutor(16) as pool:
    counts = list(pool.map(lambda index: cache(index).incr("counter"), range(400)))
    list(pool.map(increment_under_lock, range(40)))
print(json.dumps({
    "items": [item["number"] for item in cache(1).get_many(items).values()],
    "counts": sorted(counts),
    "counter": cache(1).get("counter"),
    "guarded": cache(1).get("guarded"),
    "deleted": cache(1).delete_pattern("item:*"),
    "left": sorted(cache(0).keys("*")),
}))
