import { badInput, errorMessage, type KonvergeError } from '../../core/errors.ts';
import { wholeRunState } from '../../core/run.ts';
import type { SshSettings } from '../../inventory/types.ts';
import type { ConnectOptions } from '../target.ts';
import { findUnsupportedAlgorithms } from './algorithms.ts';
import { getSetting } from './config.ts';
import { type Credentials, isDefaultKey, loadCredentials } from './credentials.ts';
import type { SshHost } from './host.ts';
import { findKnownKeys } from './host-keys.ts';
import { type Identity, isCertificate, isFidoKey } from './identity.ts';
import { isAuthenticationFailure } from './login-error.ts';

export type TransportName = NonNullable<SshSettings['transport']>;
const transportNames: readonly TransportName[] = ['auto', 'node-ssh', 'openssh'];

/** @throws KonvergeError BadInput */
export function readTransportSetting({ transport }: SshSettings): TransportName {
  const value = transport ?? (process.env['KONVERGE_SSH_TRANSPORT'] || 'auto');
  const name = transportNames.find((candidate) => candidate === value);
  if (name !== undefined) return name;
  throw badInput(`unknown ${transport === undefined ? 'KONVERGE_SSH_TRANSPORT' : 'ssh.transport'} '${value}'`, {
    fix: `set it to one of: ${transportNames.join(', ')}`,
  });
}

/** Keywords of ssh_config that node-ssh must not ignore, because they decide the route or what is secure. */
const connectionKeywords = ['BindAddress', 'BindInterface', 'RevokedHostKeys', 'KnownHostsCommand'];
/** Keywords of ssh_config for further ways to authenticate the user or the host. */
const authenticationKeywords = [
  'CertificateFile',
  'PKCS11Provider',
  'HostbasedAuthentication',
  'GSSAPIKeyExchange',
  'VerifyHostKeyDNS',
];

const isSet = ({ config }: SshHost, keyword: string): boolean =>
  !['no', 'false', 'none'].includes(getSetting(config, keyword.toLowerCase()) ?? 'none');

/** Returns the settings of a host that rule out node-ssh. */
export const findUnsupportedSettings = (host: SshHost): readonly string[] => [
  ...(host.proxyCommand === undefined ? [] : ['ProxyCommand']),
  ...connectionKeywords.filter((keyword) => isSet(host, keyword)),
  ...findUnsupportedAlgorithms(host.config),
];

/** The hosts and bastions at which node-ssh has failed for a reason that does not apply to OpenSSH. */
const getFailedHops = wholeRunState(() => new Set<string>());
const toHopKey = ({ host, port, user, jumps, destination }: SshHost): string =>
  JSON.stringify([host, port, user, jumps, destination.configFile, destination.settings.identity]);

/** Returns whether ssh would use something for this host that node-ssh lacks. Contacts only the agent. */
export async function needsOpenSsh(host: SshHost, options: ConnectOptions): Promise<boolean> {
  if (getFailedHops().has(toHopKey(host)) || findUnsupportedSettings(host).length > 0) return true;
  const [credentials, knownKeys] = await Promise.all([loadCredentials({ host, options }), findKnownKeys(host)]);
  if (knownKeys.some(({ isAuthority }) => isAuthority) || listIntended(host, credentials).length > 0) return true;
  // Keys that merely exist do not take a host from node-ssh, unless they are its best chance.
  const hasCertificate = credentials.agentKeys.some(isCertificate) && host.identity === undefined;
  return hasCertificate || (credentials.usable.length === 0 && listAvailable(host, credentials).length > 0);
}

const isOnlyForOpenSsh = ({ state, publicKey }: Identity): boolean =>
  state.kind === 'unsupported' || (publicKey !== undefined && isFidoKey(publicKey));

/** Lists the credentials that are configured for a host and that node-ssh cannot use. */
function listIntended(host: SshHost, { identities, keychainKeys }: Credentials): readonly string[] {
  const named = identities.filter(({ file }) => file === host.identity || !isDefaultKey(file));
  return [
    ...authenticationKeywords.filter((keyword) => isSet(host, keyword)),
    ...identities.flatMap(({ file, hasCertificate }) => (hasCertificate ? [`the certificate of ${file}`] : [])),
    ...named.flatMap((identity) => (isOnlyForOpenSsh(identity) ? [`the key ${identity.file}`] : [])),
    ...(named.some((identity) => keychainKeys.includes(identity)) ? ['UseKeychain'] : []),
    ...named.flatMap(({ file }) => (/%[Cj]/.test(file) ? [`the token in ${file}`] : [])),
  ];
}

/** Lists the other credentials that ssh would try and that node-ssh cannot use. */
function listAvailable(host: SshHost, { identities, agentKeys, keychainKeys }: Credentials): readonly string[] {
  return [
    ...(agentKeys.some(isCertificate) ? ['the certificate in the agent'] : []),
    ...(agentKeys.some(isFidoKey) ? ['the FIDO key in the agent'] : []),
    ...identities.flatMap((identity) => (isOnlyForOpenSsh(identity) ? [`the key ${identity.file}`] : [])),
    ...(keychainKeys.length > 0 ? ['UseKeychain'] : []),
    ...(isSet(host, 'ControlPath') ? ['ControlPath'] : []),
  ];
}

/** The cause of a login error of node-ssh where OpenSSH may succeed. */
export class OpenSshMaySucceed extends Error {}

interface FailedLogin {
  readonly host: SshHost;
  readonly credentials: Credentials;
  readonly serverMethods: readonly string[] | undefined;
}

/** Marks a login error of node-ssh if OpenSSH has further options, and then names them in the fix. */
export function withOpenSshAdvice(error: KonvergeError, login: FailedLogin): KonvergeError {
  const { cause, details } = error;
  if (cause instanceof OpenSshMaySucceed) return error;
  const missing = listMissing(cause, login);
  if (missing.length === 0) return error;
  getFailedHops().add(toHopKey(login.host));
  const advice = `set ssh.transport to auto or openssh, because node-ssh does not support ${missing.join(', ')}`;
  return error.with({
    fix: isAuthenticationFailure(cause) ? `${details.fix}; or ${advice}` : advice,
    cause: new OpenSshMaySucceed(errorMessage(cause), { cause }),
  });
}

function listMissing(cause: unknown, { host, credentials, serverMethods = [] }: FailedLogin): readonly string[] {
  if (/no matching/.test(errorMessage(cause))) return ["the server's algorithms"];
  if (!isAuthenticationFailure(cause)) return [];
  const hasPrompts = serverMethods.includes('keyboard-interactive') && Boolean(process.env['SSH_ASKPASS']);
  return [
    ...new Set([...listIntended(host, credentials), ...listAvailable(host, credentials)]),
    ...(serverMethods.includes('gssapi-with-mic') && isSet(host, 'GSSAPIAuthentication') ? ['GSSAPI'] : []),
    ...(hasPrompts ? ['SSH_ASKPASS'] : []),
  ];
}
