const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const crlf = (text: string): string => text.replaceAll('\n', '\r\n');

/** Ways in which editors and shells save a text. None changes its meaning. */
export const savedForms: readonly (readonly [name: string, save: (text: string) => Buffer])[] = [
  ['CRLF', (text) => Buffer.from(crlf(text))],
  ['CR', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['CRLF converted twice', (text) => Buffer.from(crlf(crlf(text)))],
  ['a byte order mark', (text) => Buffer.from(`\uFEFF${text}`)],
  ['a byte order mark on every line', (text) => Buffer.from(text.replaceAll(/^(?=.)/gm, '\uFEFF'))],
  ['Ctrl-Z at the end', (text) => Buffer.from(`${text}\u001A`)],
  ['UTF-16LE', (text) => utf16(`\uFEFF${crlf(text)}`)],
  ['UTF-16BE', (text) => utf16(`\uFEFF${text}`).swap16()],
];

/** Files that cannot be read, each with the cause that the message must name. */
export const damagedForms: readonly (readonly [cause: string, save: (text: string) => Buffer | string])[] = [
  ['UTF-32', (text) => Buffer.from(`\u00FF\u00FE\0\0${text.replaceAll(/[^]/g, '$&\0\0\0')}`, 'latin1')],
  ['UTF-32', (text) => Buffer.from(`\0\0\u00FE\u00FF${text.replaceAll(/[^]/g, '\0\0\0$&')}`, 'latin1')],
  ['UTF-16 without a byte order mark', utf16],
  ['UTF-16 without a byte order mark', (text) => utf16(`# Büro\n${text}`).swap16()],
  ['truncated', (text) => utf16(`\uFEFF${text}`).subarray(0, -1)],
  ['truncated', (text) => utf16(`\uFEFF${text}# \uD83D`)],
  ['not valid UTF-8', (text) => Buffer.from(`${text}# Büro\n`, 'latin1')],
  ['part of it is UTF-16', (text) => Buffer.concat([Buffer.from(text), utf16('# appended\r\n')])],
  ['another encoding', (text) => Buffer.concat([utf16(`\uFEFF${text}`), Buffer.from('# appended!\n')])],
  ['binary', (text) => `PK\u0003\u0004\0${text}`],
  ['RTF', (text) => `{\\rtf1\\ansi ${text}}`],
  ['web page', () => '\n<!DOCTYPE html>\n<html>'],
  ['Git LFS', () => 'version https://git-lfs.github.com/spec/v1\noid sha256:1\n'],
  ['merge conflict', (text) => `<<<<<<< HEAD\n${text}=======\n${text}>>>>>>> other\n`],
  ['Markdown', (text) => `\`\`\`yaml\n${text}\`\`\`\n`],
  ['ansible-vault', () => '$ANSIBLE_VAULT;1.1;AES256\n3132\n'],
  ['limit of 16 MiB', (text) => text.padEnd(2 ** 24 + 1)],
];
