import { expect, test } from 'vitest';
import { read, sourceDirs, sources } from './imports.ts';

/** A probe is needed most when a daemon hangs, so each call of a client needs a time limit, or a reason to have none. */

const anyLimit = /(?<![\w-])timeout [\d"$]|\$\{(?:probeTimeout|listingTimeout|limit)\}|\bexpect_answer /;

/**
 * The programs that ask a daemon or the network, each with its own options that limit the call. Those that end by
 * themselves are not listed: getent, systemctl, firewall-cmd, and etcdctl through the functions `ctl` and `ask_etcd`.
 */
const clients: Readonly<Record<string, RegExp | undefined>> = {
  'openssl s_client': undefined,
  curl: /--max-time|\$\{curlLimits\}/,
  curl_url: /--max-time/,
  wget: / -T /,
  socat: / -[tT] \d|connect-timeout=/,
  nc: / -w ?\d/,
  ping: / -[wW] \d/,
  ctr: undefined,
  crictl: / --timeout /,
  nerdctl: undefined,
  buildctl: undefined,
  docker: undefined,
  etcdctl: undefined,
  kubectl: /--(?:request-)?timeout/,
  helm: / --timeout /,
  chronyc: undefined,
  timedatectl: undefined,
  birdcl: undefined,
};

/** The fragments that start a client without a limit. Any other is checked where it is defined. */
const unlimitedFragment = /\$\{(?:(crictl)|(?:un)?cached(Kubectl)\([^)]*\)|(helm)Command\([^)]*\))\}/g;

/** Returns the text of the `sh` templates in TypeScript. A nested template is part of the outer one. */
function listTemplates(source: string): readonly string[] {
  const templates: string[] = [];
  const starts = /\bsh`/g;

  while (starts.exec(source) !== null) {
    const start = starts.lastIndex;
    const open = ['`'];
    for (; open.length > 0 && starts.lastIndex < source.length; starts.lastIndex++) {
      const [character = '', next] = source.slice(starts.lastIndex, starts.lastIndex + 2);
      const isText = open.at(-1) === '`';
      if (character === '\\') starts.lastIndex++;
      else if (character === (isText ? '`' : '}')) open.pop();
      else if (isText ? character === '$' && next === '{' : '`{'.includes(character)) {
        open.push(isText ? '{' : character);
        if (isText) starts.lastIndex++;
      }
    }
    templates.push(source.slice(start, starts.lastIndex - 1));
  }

  return templates;
}

/** Returns the clients that a script calls without a limit. A query of a program's own version asks no daemon. */
function findUnlimited(script: string): readonly string[] {
  const commands = script
    .replaceAll(/^\s*#.*$/gm, '')
    .replaceAll('\\\n', ' ')
    .replaceAll(/'[^'\n]*'|\b(?:command -v|echo) \w+|\bfor \w+ in [^;]*/g, '')
    .replaceAll(unlimitedFragment, (_, crictl, kubectl, helm) => ` ${(crictl ?? kubectl ?? helm).toLowerCase()}`)
    .split(/\n|&&|\|\|?|; /);

  return Object.entries(clients).flatMap(([client, ownLimit]) => {
    const call = new RegExp(`(?:^|[\\s(/])${client} (?!--version|version --short)[-"$a-z]`);
    const isUnlimited = (command: string) => call.test(command) && !anyLimit.test(command) && !ownLimit?.test(command);
    return commands.filter(isUnlimited).map(() => client);
  });
}

const listScripts = (file: string): readonly string[] =>
  file.endsWith('.sh') ? [read(file)] : listTemplates(read(file).replaceAll(/^\s*(?:\/?\*|\/\/).*$/gm, ''));

/** Their scripts only identify stored state, and are never run. */
const isFormer = (file: string): boolean =>
  /^lib\/migrations\/(?:handler-keys|former-(?:probes|scripts|texts))\.ts$/.test(file);

/** The calls without a limit, with their number if there are several, and why they need none. */
const exceptions: Readonly<Record<string, string>> = {
  'commands/kubeconfig/index.ts: kubectl (2)': 'printed for the user',
  'commands/kubeconfig/named-user.ts: kubectl': 'printed for the user',
  'commands/lock/content.ts: kubectl': 'a download',
  'kube/addons/kustomization.ts: kubectl': 'a download',
  'kube/api/kubectl.ts: kubectl (2)': 'defines fragments, whose uses are checked',
  'kube/api/request.sh: curl': 'its configuration has max-time',
  'kube/control-plane/other-static-pods.ts: crictl (2)': 'the var crictl.timeout limits each request',
  'kube/etcd/etcdctl.ts: ctr (3)': 'a change',
  'kube/etcd/etcdctl.ts: etcdctl': '`k` has a limit',
  'kube/helm/fetch-chart.ts: helm (2)': 'a download',
  'kube/helm/operation.ts: helm': 'defines a fragment, whose uses are checked',
  'kube/helm/operation.ts: kubectl': "a change, which has the release's timeout",
  'kube/helm/recover.ts: helm': 'a message',
  'kube/helm/render.ts: helm (2)': "renders a chart, and the chart's lookups decide how long that takes",
  'kube/host/clock.ts: chronyc': 'an export for waits, whose text identifies the resources that contain it',
  'kube/manifests/manifest-apply.ts: kubectl (2)': 'a change',
  'lib/resources/compose/docker.sh: docker (5)': 'follows `requireAnswer` in a probe',
  'lib/resources/fetch-url.ts: wget (2)': 'its callers pass the limits',
  'lib/resources/files/fetch-headers.sh: curl': 'a download',
  'lib/resources/files/fetch.sh: curl_url': 'a download',
  'lib/resources/http-check.ts: curl': '`waitFor` limits it',
  'lib/resources/image.ts: crictl (2)': 'defines a fragment, and pulls',
  'lib/resources/image.ts: ctr': 'a download',
  'roles/buildkit/index.ts: buildctl': '`waitFor` limits it',
  'roles/mirror/index.ts: curl': '`waitFor` limits it',
};

test('every call of a daemon or the network has a time limit', () => {
  const files = [...sources(sourceDirs), ...sources(sourceDirs, '.sh')].filter((file) => !isFormer(file));
  const found = files.flatMap((file) => {
    const calls = listScripts(file).flatMap(findUnlimited);
    return [...new Set(calls)].map((client) => {
      const count = calls.filter((call) => call === client).length;
      return `${file}: ${client}${count > 1 ? ` (${count})` : ''}`;
    });
  });
  expect(found.toSorted()).toEqual(Object.keys(exceptions).toSorted());
});

test.each([
  ['sh`openssl s_client -connect ${`${address}:${port}`} </dev/null | openssl x509`', ['openssl s_client']],
  ['sh`${probeTimeout} openssl s_client -connect ${target}`', []],
  ['sh`timeout 5 cat x; x=$(/usr/local/bin/ctr --connect-timeout 5s plugins ls)`', ['ctr']],
  ["sh`curl --noproxy '*' --connect-timeout 3 -w '%{http_code} ' ${url}`", ['curl']],
  ["sh`curl --noproxy '*' --max-time 3 -w '%{http_code} ' ${url}`", []],
  ['sh`${isUp ? sh`:` : sh`${uncachedKubectl(file)} get pods`}`', ['kubectl']],
  ['sh`chronyc tracking && chronyc sources`', ['chronyc', 'chronyc']],
  ["sh`command -v nerdctl && nerdctl --version`; const fix = 'run nerdctl ps'", []],
])('%s has the unlimited calls %j', (source, expected) => {
  expect(listTemplates(source).flatMap(findUnlimited)).toEqual(expected);
});
