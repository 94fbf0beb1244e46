// konverge's blocks in pg_hba.conf, as the server reads them.

import { literal, textArray } from './sql.ts';

export const blockNames = { access: 'access', rejections: 'require TLS' } as const;

const marker = (word: string, name: string): string => `# ${word} ${name} (konverge)`;
const markers = Object.values(blockNames).flatMap((name) => [marker('BEGIN', name), marker('END', name)]);

/** Selects the rules of the file in their order, each with the name of konverge's `block` that it is in, or NULL. */
export const selectRules = String.raw`WITH marker AS (
  SELECT number, text FROM unnest(string_to_array(encode(pg_read_binary_file(current_setting('hba_file')), 'escape'), E'\n'))
  WITH ORDINALITY l (line, number), btrim(line, E' \t\r') text WHERE text = ANY (${textArray(markers)}))
SELECT r.*, file, row_number() OVER () AS position, (
  SELECT substring(text FROM ${literal('BEGIN (.*) [(]')}) FROM marker
  WHERE number < line_number AND file = current_setting('hba_file') ORDER BY number DESC LIMIT 1) AS block
FROM pg_hba_file_rules r, coalesce(to_jsonb(r) ->> 'file_name', current_setting('hba_file')) file`;
