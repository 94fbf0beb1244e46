import { listDirectHosts } from '../../kube/host/proxy.ts';
import { type Resource, sh } from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';

const listUrls = (text: string): readonly string[] => text.match(/https?:\/\/[^\s,]+/g) ?? [];

/** apt's configuration already has the hosts that `except` names exactly. */
function listAptNotes(sources: string, except: readonly string[]): readonly string[] {
  const enabled = sources.split(/\n\n+/).filter((stanza) => !/^Enabled:\s*no\b/im.test(stanza));
  return listDirectHosts(except, enabled.flatMap(listUrls))
    .filter((host) => !except.some((entry) => entry.toLowerCase() === host))
    .map(
      (host) =>
        `apt's configuration has exceptions only for single hosts, so it still has the proxy for ${host}; add ${host} to proxy.except`,
    );
}

const listDnfNotes = (repositories: string, except: readonly string[]): readonly string[] =>
  repositories.split(/^\[/m).flatMap((section) => {
    if (/^(?:proxy\s*=|enabled\s*=\s*(?:0|false|no|off)\b)/im.test(section)) return [];
    const name = section.slice(0, section.indexOf(']'));
    const locations = section.match(/^(?:baseurl|mirrorlist|metalink)\s*=.*(?:\n[ \t].*)*/gm) ?? [];
    return listDirectHosts(except, locations.flatMap(listUrls)).map(
      (host) =>
        `dnf.conf has no exceptions, so the repository ${name} on ${host} still has the proxy; add proxy=_none_ to its section, or direct: true where your role declares it`,
    );
  });

const managers = {
  debian: {
    files: sh`/etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources`,
    listNotes: listAptNotes,
  },
  rhel: { files: sh`/etc/yum.repos.d/*.repo`, listNotes: listDnfNotes },
} as const;

/** Gives a note for each repository of the host whose exception is not in the package manager's configuration. */
export function proxiedRepositories(family: keyof typeof managers, except: readonly string[]): Resource<string> {
  const { files, listNotes } = managers[family];
  // Comments and the credentials of URLs stay on the host.
  const script = sh`for path in ${files}; do
  sed '/^#/d; /password/d; s|://[^/ ]*@|://|g; s/#.*//' "$path" 2>/dev/null
  printf '\n\n'
done`;
  return {
    kind: 'proxyExceptions',
    id: 'package repositories',
    probe: withQuery(
      { kind: 'fixed', output: '' },
      {
        script: named('proxied-repositories', script),
        parse: (out: Buffer) => out.toString(),
        notes: (text: string) => listNotes(text, except),
        noteId: () => 'proxy-exception-unused',
      },
    ),
    diff: () => [],
    apply: () => Promise.resolve(),
  };
}
