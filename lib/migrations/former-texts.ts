// Turns the built-in parts of a probe's text into those of an earlier release. A user's script may include them, also
// in quotes. See docs/internals.md, "Stored data".

import type { Script } from '../script/sh.ts';
import * as former from './former-scripts.ts';

/** The last release of each set of texts, from the newest. */
export const formerReleases = ['0.22', '0.12', '0.11', '0.6.1'] as const;

export type FormerRelease = (typeof formerReleases)[number];

export const restoreText = (text: string, release: FormerRelease): string =>
  formerReleases
    .slice(0, formerReleases.indexOf(release) + 1)
    .flatMap((step) => rewrites[step])
    .reduce((current, [pattern, restore]) => current.replaceAll(pattern, restore), text);

/** The stamps of Helm releases kept the text of kube/api/request.sh from before it could write. */
export const restoreReadOnlyClient = ({ text }: Script): string =>
  text
    .replace(/^api_send\(\) \{\n[^]*?\n\}\n\n/m, '')
    .replace('  done\n  [ "$count" = 4 ]', () => '  done <"$1"\n  [ "$count" = 4 ]')
    .replace(/^with_curl\(\) \{\n[^]*?\nKEY\n\}/m, () => former.withCurl.text.replace('\n', '\n  local path\n'))
    .replace('read_credentials 2>/dev/null <"$kubeconfig"', 'read_credentials "$kubeconfig" 2>/dev/null');

type Restore = (match: string, ...groups: string[]) => string;

const escapedQuote = `'\\''`;

/** A check that runs as another user is in single quotes, which escapes those that it contains. */
const frozen =
  ({ text }: Script): Restore =>
  (match) =>
    match.includes(escapedQuote) ? text.replaceAll("'", escapedQuote) : text;

/** Each list starts from the result of the one before it, and the first from today's text. */
const rewrites: Readonly<Record<FormerRelease, readonly (readonly [pattern: RegExp, restore: Restore])[]>> = {
  '0.22': [
    [/\*\) is_hidden\(\) \{\n[^]*?; then printf unreadable; fi; /g, () => '*) '],
    // All functions between those of safe-path.sh and the variables of inspect-path.sh.
    [
      /(?<=^make_dir\(\) .*\n)(?:\w+\(\) \{\n(?:(?: .*)?\n)*\}\n+)*?inspect_path\(\) \{\n[^]*? max_diff_bytes=\d+/gm,
      frozen(former.inspectPath),
    ],
    [/^(inspect_path \S+ \S+) .*/gm, (_, call) => call],
    [/^up=\.; set -- \.\n[^]*?; echo content\n/gm, () => ''],
    [/^has_acl\(\) \{\n[^]*?\nif has_acl "\$p"; then echo acl; fi/gm, frozen(former.printAcl)],
    [/^wget_url\(\) \(\n[^]*?\n\)/gm, frozen(former.wgetUrl)],
    [/^retry_transient=[^]*?\nreport_progress\(\) \{ :; \}\n/gm, () => ''],
    [/retry buffer_output wget_attempt (.+?) -T 10/g, (_, url) => `wget_url ${url} -q -T 10 -t 1`],
    [/retry_update (-c \S+) 2>/g, (_, config) => `apt-get ${config} -q -o APT::Update::Error-Mode=any update >`],
    [/retry buffer_output (?=curl_url |dnf )|retry (?=dnf )/g, () => ''],
    [/(?<="\$headers" \| curl -q -gsS )--connect-timeout/g, () => '--max-time'],
  ],
  '0.12': [
    [/enter_dir\(\) \{\n[^]*?\nmake_dir\(\) \(.*?; fi\)/g, frozen(former.safePath)],
    [/^inspect_path\(\) \{\n[^]*? max_diff_bytes=\d+/gm, frozen(former.firstInspectPath)],
    [
      /^check_rollouts\(\) \{\n[^]*?\ncheck_rollouts "\$rows" "\$down" (\S+) (.*)/gm,
      (_, namespace, names) =>
        former.rolloutCheck.text.replace('WORKLOADS', () => names).replace('NAMESPACE', () => namespace),
    ],
    [
      /^api_read\(\) \(\n[^]*?\nrun_kubectl\(\) \{ (.*) "\$@"; \}\nif read_credentials .*; then server=(.*); else server=; fi/gm,
      (_, kubectl, server) => former.apiReader.text.replace('SERVER', () => server).replace('KUBECTL', () => kubectl),
    ],
  ],
  '0.11': [
    [/case \$\(ls -ldL "\$p"\) in\n {2}\?{10}\+\*\) echo acl ;;\n.*\nesac/g, () => ''],
    [/"\$\{KONVERGE_USER_STATE:-\/var\/lib\/konverge\}"(?=\/archives\/)/g, () => '/var/lib/konverge'],
  ],
  '0.6.1': [
    [
      /\nif \/usr\/bin\/find \. -maxdepth 0 .*; then \/usr\/bin\/find (\S+) -ignore_readdir_race (.*) (-printf .*)\nelse find [^]*? \{\} \+; fi/g,
      (_, start, depths, format) =>
        start === '.'
          ? `/usr/bin/find . -ignore_readdir_race ${depths === '-mindepth 1' ? `${depths} ` : depths} ${format}`
          : `/usr/bin/find ${start} ${depths} ${format}`,
    ],
    [
      /if command -v getent >\/dev\/null; then getent (\w+) (.*)( \|\| \[ \$\? -eq 2 \] \|\| exit)\nelse [^]*?\ndone \|\| exit; fi/g,
      (_, database, keys, orExit) => `getent ${database} -- ${keys}${keys.startsWith('$(') ? '' : orExit}`,
    ],
    [/echo symlink; exec readlink "\$p"; fi/g, () => 'echo symlink; readlink "$p"; exit; fi'],
    [
      /^with_curl\(\) \{\n[^]*?\n {2}read_paths limit=500 "\$@"\n\)/gm,
      () => `${firstWithCurl()}\n${former.firstApiReader.text}`,
    ],
  ],
};

const firstWithCurl = (): string =>
  former.withCurl.text
    .replace('\n', '\n  accept=$1; shift\n')
    .replace('-gsi', '-gs')
    .replace('%{http_code}', '$& %{url_effective}');
