"""Keeps RQ, Celery and Django's cache busy until it is stopped. It needs a Celery worker, and runs RQ's jobs itself."""
import os
import time

from django.conf import settings
from django.core.cache import cache
from redis import Redis
from rq import Queue, SimpleWorker

from celery_app import add

URL = os.environ["REDIS_URL"]
settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})
redis = Redis.from_url(URL)
queue = Queue(connection=redis)

while True:
    for i in range(10):
        queue.enqueue("rq_app.square", i)
        add.delay(i, i)
        cache.set_many({f"page:{i}:{part}": i for part in ["head", "body", "foot"]})
        # Sidekiq enqueues with this transaction, except in versions that send a plain pipeline, as Debian's does.
        redis.pipeline().sadd("queues", "default").lpush("queue:default", i).execute()
    SimpleWorker([queue], connection=redis).work(burst=True, logging_level="WARNING")
    time.sleep(0.5)
