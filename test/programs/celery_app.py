"""Celery tasks. As a script, it calls them and prints the results as JSON."""
import json
import os

from celery import Celery, chain, chord, group

app = Celery("celery_app", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task
def add(a, b):
    return a + b


@app.task
def total(numbers):
    return sum(numbers)


@app.task(bind=True)
def flaky(self, failures):
    if self.request.retries < failures:
        raise self.retry(exc=ValueError("failed"), countdown=0.1)
    return self.request.retries


if __name__ == "__main__":
    print(json.dumps({
        "single": add.delay(1, 2).get(),
        "group": group(add.s(i, i) for i in range(50))().get(),
        "chord": chord(add.s(i, 1) for i in range(50))(total.s()).get(),
        "chain": chain(add.s(1, 2), add.s(30), add.s(400))().get(),
        "retries": flaky.delay(2).get(),
        "failure": repr(flaky.delay(9).get(propagate=False)),
        "workers": sorted(name for reply in app.control.ping(limit=2, timeout=30) for name in reply),
    }))
