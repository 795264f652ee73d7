/** The known faults of the DNS providers in acme.sh 3.1.1, which Debian 13 has. */

/** Hetzner and Infomaniak have closed the APIs that their scripts use. */
const BROKEN = ['hetzner', 'infomaniak']
/** OVH and INWX have changed the answers in which their scripts look for a record. */
const LEAVING_RECORDS = ['ovh', 'inwx']

/** Returns what a user of this provider must know. A newer acme.sh may work, so none is refused. */
export function providerWarnings(provider: string): string[] {
  if (BROKEN.includes(provider))
    return [
      `Warning: ${provider} does not work with Debian's acme.sh 3.1.1. Set the domain again with ` +
        'another provider, and with --dns-alias and a name in a zone there.',
    ]
  if (LEAVING_RECORDS.includes(provider))
    return [
      `Warning: Debian's acme.sh 3.1.1 cannot remove its TXT records at ${provider}. Give each ` +
        'name its own A record or use --dns-alias, and remove old TXT records by hand.',
    ]
  return []
}
