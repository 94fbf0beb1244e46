export { formatMetrics } from './metrics.ts';
export { type Status, statusSchema } from './schema.ts';
export { getStatus } from './status.ts';
export { formatStatus } from './text.ts';
export { statusSettings } from './thresholds.ts';
