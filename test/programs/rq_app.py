"""RQ jobs. As a script, it enqueues them and prints the results as JSON."""
import json
import os
import time
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry, Worker, get_current_job


def square(number):
    get_current_job().connection.rpush("runs", number)
    return number * number


def total():
    return sum(job.result for job in get_current_job().fetch_dependencies())


def flaky(name, failures):
    attempt = get_current_job().connection.incr(name)
    if attempt <= failures:
        raise ValueError(name)
    return attempt


if __name__ == "__main__":
    redis = Redis.from_url(os.environ["REDIS_URL"])
    queue = Queue(connection=redis)
    squares = [queue.enqueue("rq_app.square", i) for i in range(20)]
    others = {
        "dependent": queue.enqueue("rq_app.total", depends_on=squares),
        "scheduled": queue.enqueue_in(timedelta(seconds=1), "rq_app.square", 20),
        "retried": queue.enqueue("rq_app.flaky", "retried", 2, retry=Retry(max=2)),
    }
    broken = queue.enqueue("rq_app.flaky", "broken", 1)
    while not all(job.is_finished or job.is_failed for job in [*squares, *others.values(), broken]):
        time.sleep(0.1)
    print(json.dumps({
        **{name: job.result for name, job in others.items()},
        "squares": [job.result for job in squares],
        "runs": sorted(map(int, redis.lrange("runs", 0, -1))),
        "failed": [queue.fetch_job(id).args[0] for id in queue.failed_job_registry.get_job_ids()],
        "queued": queue.count,
        "workers": Worker.count(queue=queue),
    }))
