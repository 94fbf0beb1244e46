export { cisPlays } from './play.ts';
export { getCisReport } from './report.ts';
export { type CisReport, cisReportSchema } from './schema.ts';
export { formatCisReport } from './text.ts';
