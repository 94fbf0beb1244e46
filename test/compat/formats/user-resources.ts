// The resources behind c7a1e1a1/user-state in test/fixtures/formats. Changing them invalidates that state.

import type * as Konverge from '../../../lib/index.ts';

export const home = '/home/ada';

/** Takes the exports of a release. The last handler fails until the file `ready` exists. */
export function userResources(k: typeof Konverge): readonly Konverge.AnyResource[] {
  const { sh } = k;
  const watched = [
    k.file(`${home}/app.conf`, { content: 'port = 80\n' }),
    k.command('build', { cwd: home, run: sh`touch built`, unless: sh`test -e built` }),
  ];
  return [
    ...watched,
    k.archive(`${home}/bin`, {
      name: 'tool',
      urls: ['http://127.0.0.1:1/tool.tar'],
      sha256: 'abf758b32fe28a50a44bf8d0eb97aeb44be0ef6cee917863aa79f0c320fd1ed5',
      members: { tool: 'tool' },
    }),
    k.onChange('finished', { of: watched, cwd: home, run: sh`echo finished >>log` }),
    k.onChange('pending', { of: watched, cwd: home, run: sh`test -e ready && echo pending >>log` }),
  ];
}
