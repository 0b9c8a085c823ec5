// The same check as healthcheck.sh, for probes that name this file. Starting Node makes it far more expensive.
// `fetch`, or an `import` of node:http, would load a much larger HTTP client.
const { get } = process.getBuiltinModule('node:http');
const { HC_ADMIN_PORT = 6380, READY_CHECK } = process.env;
const url = `http://127.0.0.1:${HC_ADMIN_PORT}/readyz${READY_CHECK ? `?check=${READY_CHECK}` : ''}`;

process.exitCode = 1;
get(url, { agent: false, signal: AbortSignal.timeout(2_500) }, (response) => {
  if (response.statusCode === 200) process.exitCode = 0;
  response.pipe(process.stdout);
}).on('error', (error) => console.log(error.message));
