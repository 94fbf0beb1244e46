import { type Resource, sh, symlink } from '../../lib/index.ts';
import { pathsOf } from './acme-options.ts';
import { certificate } from './certificate.ts';
import { applyPart } from './parts.ts';

/** `issued` means that certbot has the certificate, but the link does not lead to it. */
type PlaceholderState = 'usable' | 'issued' | 'missing';

/**
 * Makes the link lead to some certificate, so that a web server can start and answer the CA. The self-signed one is
 * outside certbot's `live` directory, where it would make certbot choose another name.
 */
export function placeholderCertificate(name: string, domains: readonly string[]): Resource<PlaceholderState> {
  const { link, live, placeholder } = pathsOf(name);
  const selfSigned = certificate(`${placeholder}/fullchain.pem`, { key: `${placeholder}/privkey.pem`, names: domains });

  return {
    kind: 'acmePlaceholder',
    id: name,
    probe: {
      script: sh`has_pair() { [ -s "$1/fullchain.pem" ] && [ -s "$1/privkey.pem" ]; }
if has_pair ${link}; then printf usable; elif has_pair ${live}; then printf issued; fi`,
      parse: (out) => (['usable', 'issued'] as const).find((state) => state === out.toString()) ?? 'missing',
    },
    diff(state) {
      if (state === 'usable') return [];
      return [{ path: `link ${link} to ${state === 'issued' ? live : 'a self-signed certificate'}` }];
    },
    async apply(host, state, prior) {
      if (state === 'missing') await applyPart(host, selfSigned, prior);
      await symlink(link, state === 'issued' ? live : placeholder).apply(host, { type: 'absent' }, prior);
    },
  };
}
