import { type AnyResource, command, lines, type Script, sh } from '../index.ts';

/**
 * Role firewalld without `nodeNetwork`: the service `konverge` is in the default zone and the subnets are sources of the zone
 * `trusted`, in both the permanent and the runtime configuration. Otherwise firewalld rejects what it forwards for pods.
 */
export function trustedZones(subnets: readonly string[]): AnyResource {
  return command('firewalld lets the cluster through', {
    unless: lines(defaultZone, kept(subnets), inForce(subnets)),
    run: lines(defaultZone, add(subnets)),
    changes: [
      { path: 'default zone', to: 'service konverge' },
      ...subnets.map((subnet) => ({ path: 'zone trusted', to: `source ${subnet}` })),
    ],
  });
}

const defaultZone = sh`
zone=$(sed -n 's/^DefaultZone=[[:space:]]*//p' /etc/firewalld/firewalld.conf 2>/dev/null)
[ "$zone" ] || zone=public`;

// firewall-cmd is slow to start, so the permanent configuration is read from its files, firewalld.zone(5).
const kept = (subnets: readonly string[]): Script =>
  lines(
    sh`grep -qs '<service name="konverge"/>' "/etc/firewalld/zones/$zone.xml" || exit 1`,
    ...subnets.map((each) => sh`grep -qs ${`<source address="${each}"/>`} /etc/firewalld/zones/trusted.xml || exit 1`),
  );

/** `public (active)`, then lines such as `  services: ssh konverge`, up to an empty line. */
const inForce = (subnets: readonly string[]): Script =>
  lines(
    sh`
all=$(firewall-cmd --list-all-zones) || exit 1
line() { printf '%s\n' "$all" | sed -n "/^$1\( (.*)\)\{0,1\}$/,/^$/s/^ *$2: *\(.*\)/ \1 /p"; }
case $(line "$zone" services) in *' konverge '*) ;; *) exit 1 ;; esac
trusted=$(line trusted sources)`,
    ...subnets.map((each) => sh`case " $trusted " in *${` ${each} `}*) ;; *) exit 1 ;; esac`),
  );

const add = (subnets: readonly string[]): Script =>
  lines(
    sh`
firewall-cmd --quiet --permanent --zone="$zone" --add-service=konverge || exit
firewall-cmd --quiet --zone="$zone" --add-service=konverge || exit`,
    ...subnets.map(
      (each) => sh`
firewall-cmd --quiet --permanent --zone=trusted --add-source=${each} || exit
firewall-cmd --quiet --zone=trusted --change-source=${each} || exit`,
    ),
  );
