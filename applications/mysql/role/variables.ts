// Compares a declared setting with the variable of the running server.

import { fromHex, text } from '../names.ts';
import type { Server } from '../server.ts';
import type { Setting } from './settings.ts';

export interface Variable {
  readonly type: string;
  readonly value: string;
  /** Whether the server reports an option of this name. */
  readonly isOption: boolean;
  readonly isReadOnly: boolean;
  /** Whether `SET GLOBAL` has the effect of the option. */
  readonly isDynamic: boolean;
  /** Such as `CONFIG`, `COMMAND-LINE` or `SQL`. */
  readonly origin: string;
  /** The server rounds a number down to a multiple of it. */
  readonly blockSize: bigint;
}

export type Variables = ReadonlyMap<string, Variable>;

/** A running server cannot always grow it, and rounds it up to whole chunks. */
const bufferPool = 'innodb_buffer_pool_size';
const chunkSize = 'innodb_buffer_pool_chunk_size';

export function variablesQuery(settings: readonly Setting[]): string {
  const names = [...settings.map(({ name }) => name), chunkSize].map((name) => `'${name}'`);
  return `SELECT LOWER(VARIABLE_NAME), VARIABLE_TYPE, HEX(COALESCE(GLOBAL_VALUE, '')), COMMAND_LINE_ARGUMENT IS NOT NULL, READ_ONLY,
GLOBAL_VALUE_ORIGIN, COALESCE(NUMERIC_BLOCK_SIZE, 1) FROM information_schema.SYSTEM_VARIABLES
WHERE VARIABLE_SCOPE <> 'SESSION ONLY' AND VARIABLE_NAME IN (${names.join(', ')})`;
}

/** Parses the result of `variablesQuery`, which must have the name `variables`. */
export function parseVariables(server: Server): Variables {
  const entries = server
    .rows('variables')
    .map(([name = '', type = '', hex, option, readOnly, origin = '', block = '']) => {
      const isOption = option === '1';
      const isReadOnly = readOnly !== 'NO';
      const isDynamic = isOption && !isReadOnly && name !== bufferPool;
      const blockSize = /^[1-9]\d*$/.test(block) ? BigInt(block) : 1n;
      return [name, { type, value: fromHex(hex), isOption, isReadOnly, isDynamic, origin, blockSize }] as const;
    });
  return new Map(entries);
}

/** Parses a number of an option file, such as `64M`. */
function parseInteger(value: string): bigint | undefined {
  const [, digits, unit = ''] = /^(-?\d+)([KMGTPE]?)$/.exec(value.toUpperCase()) ?? [];
  return digits === undefined
    ? undefined
    : BigInt(digits) * 1024n ** BigInt(unit === '' ? 0 : 'KMGTPE'.indexOf(unit) + 1);
}

const isInteger = ({ type }: Variable): boolean => type.includes('INT');

/** A start takes any other text, such as `yes`, for OFF. The value of `log_bin` names the log's files. */
function toBoolean({ name, value, argument }: Setting): string | undefined {
  if (name === 'log_bin' && argument.includes('=')) return /^(0|off|false)$/i.test(value) ? undefined : 'ON';
  if (/^(1|on|true)$/i.test(value)) return 'ON';
  return /^(0|off|false)$/i.test(value) ? 'OFF' : undefined;
}

/** Returns the value for `SET GLOBAL`. The server rejects a text that is not of the variable's type. */
export function toLiteral({ value }: Setting, variable: Variable): string {
  const integer = parseInteger(value);
  if (integer !== undefined && isInteger(variable)) return String(integer - (integer % variable.blockSize));
  if (variable.type === 'BOOLEAN' && /^(true|false)$/i.test(value)) return value;
  return variable.type !== 'VARCHAR' && /^\d+(\.\d+)?$/.test(value) ? value : text(value);
}

/** `parsed` is the server's own spelling of the declared value, such as the modes for which `TRADITIONAL` stands. */
export function hasValue(setting: Setting, variables: Variables, parsed: string | undefined): boolean {
  const variable = variables.get(setting.name);
  if (variable === undefined) return false;

  const { type, value } = variable;
  if (isInteger(variable)) return hasInteger(setting, variable, variables);
  if (type === 'DOUBLE') return Math.abs(Number(value) - Number(setting.value)) < 1e-6;
  if (type === 'BOOLEAN') return value === toBoolean(setting);
  if (type === 'FLAGSET') return toWords(setting.value).isSubsetOf(toWords(value));
  if (type === 'VARCHAR') return value.replace(/\/$/, '') === setting.value.replace(/\/$/, '');
  return toWords(parsed || setting.value).symmetricDifference(toWords(value)).size === 0;
}

const toWords = (list: string): ReadonlySet<string> =>
  new Set(
    list
      .toLowerCase()
      .replaceAll(/\butf8(?=_|$)/g, 'utf8mb3')
      .split(',')
      .filter(Boolean),
  );

function hasInteger({ name, value }: Setting, variable: Variable, variables: Variables): boolean {
  const [desired, current] = [parseInteger(value), parseInteger(variable.value)];
  if (desired === undefined || current === undefined) return false;

  if (name === 'open_files_limit') return current >= desired;
  if (name === bufferPool) {
    const chunk = parseInteger(variables.get(chunkSize)?.value ?? '') ?? 0n;
    const margin = chunk + 8n * 1024n ** 2n;
    return current > desired - margin && current < desired + margin;
  }
  return current === desired || current === desired - (desired % variable.blockSize);
}

/** Whether the server derives the variable from the option: it completes a path, and chooses a number for 0. */
export function isDerived({ value }: Setting, variable: Variable): boolean {
  if (variable.isDynamic || variable.origin === 'COMMAND-LINE') return false;
  return variable.type === 'VARCHAR' || (isInteger(variable) && Number(value) <= 0);
}
