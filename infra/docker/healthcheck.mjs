// Docker's health check: whether this container's service can do its work. READY_CHECK selects another check of /readyz.
const query = process.env.READY_CHECK ? `?check=${process.env.READY_CHECK}` : '';
const response = await fetch(`http://127.0.0.1:${process.env.HC_ADMIN_PORT ?? 6380}/readyz${query}`, {
  signal: AbortSignal.timeout(2_500),
}).catch((error) => ({ ok: false, text: () => error.message }));
console.log(await response.text());
process.exitCode = response.ok ? 0 : 1;
