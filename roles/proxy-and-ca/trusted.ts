import { type AnyResource, absent, command, type Facts, file, sh } from '../../lib/index.ts';

const places = {
  debian: {
    folder: '/usr/local/share/ca-certificates',
    update: 'update-ca-certificates',
    list: '/etc/ssl/certs/ca-certificates.crt',
  },
  rhel: {
    folder: '/etc/pki/ca-trust/source/anchors',
    update: 'update-ca-trust',
    list: '/etc/pki/tls/certs/ca-bundle.crt',
  },
} as const;

/**
 * The host trusts these authorities (PEM) beside those of its distribution: update-ca-certificates(8), update-ca-trust(8). One file
 * of ours is among those that the system's list is made from, or none.
 */
export function trustStoreResources(
  { os }: Pick<Facts, 'os'>,
  authorities: string | undefined,
): readonly AnyResource[] {
  const { folder, update, list } = places[os.family];
  const path = `${folder}/konverge.crt`;
  // In an image that was built reproducibly all files have one time.
  const asShipped = sh`{ [ -e ${list} ] && [ ! -e ${path} ] && [ ! ${folder} -nt ${list} ]; }`;
  return [
    authorities === undefined ? absent(path) : file(path, { content: `${authorities.trim()}\n` }),
    command('list of trusted authorities', {
      // A file that came, changed or went has made the folder younger than the list.
      unless: sh`[ ! -d ${folder} ] || [ ${list} -nt ${folder} ] || ${asShipped}`,
      run: sh`${update} >/dev/null && touch ${list}`,
    }),
  ];
}
