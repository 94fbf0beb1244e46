export { formatMetrics } from './metrics.ts';
export { type Status, statusSchema, statusSettings } from './schema.ts';
export { getStatus } from './status.ts';
export { formatStatus } from './text.ts';
