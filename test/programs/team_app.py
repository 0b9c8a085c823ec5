"""A Celery task that counts with redis-py. As a script, it calls the task, asks for all workers and prints JSON."""
import json
import os

from redis import Redis

from celery_app import app

redis = Redis.from_url(os.environ["REDIS_URL"])


@app.task(name="count")
def count():
    return redis.incr("tasks")


if __name__ == "__main__":
    tasks = count.delay().get()
    replies = []
    while not replies:
        replies = app.control.ping(limit=2, timeout=1)
    print(json.dumps({"tasks": tasks, "workers": [name for reply in replies for name in reply]}))
