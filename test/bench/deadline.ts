// Loaded with --import. Ends the process at BENCH_DEADLINE, in milliseconds since 1970.
const remainingMs = Number(process.env['BENCH_DEADLINE']) - Date.now();
setTimeout(() => process.kill(process.pid, 'SIGTERM'), Math.max(remainingMs, 0)).unref();
