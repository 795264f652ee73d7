/** Finds the servers for Debian 13 packages, whichever distribution this machine runs. */

const SUITE = 'trixie'

export interface DebianServers {
  readonly main: string
  readonly security: string
}

/** Returns a mirror's servers. Its security updates are next to its main archive. */
export function serversOfMirror(mirror: string): DebianServers {
  const main = mirror.replace(/\/+$/, '')
  return { main, security: `${main}-security` }
}

/**
 * Returns the servers that a Debian machine uses. Third-party repositories copy Debian's directory
 * and release names, but have no updates release.
 *
 * @param targets - one line `RELEASE COMPONENT URI` for each apt source
 */
export function serversOfTargets(targets: string): DebianServers | undefined {
  const find = (suffix: string): string | undefined => {
    const release = `(?:bookworm|trixie|forky|(?:old)*stable|testing)${suffix}`
    return new RegExp(`^${release} main (\\S+?)/?$`, 'm').exec(targets)?.[1]
  }
  const [main, security] = [find('-updates'), find('-security')]
  return main === undefined || security === undefined ? undefined : { main, security }
}

/** @param template - Debian.info from python-apt-common, which Ubuntu also has */
export function serversOfTemplate(template: string): DebianServers | undefined {
  const mirror = /^BaseURI: (\S+\/debian)\/?$/m.exec(template)?.[1]
  return mirror === undefined ? undefined : serversOfMirror(mirror)
}

/** Returns a sources.list(5) that makes apt accept only packages signed by one of the keys. */
export function debianSources({ main, security }: DebianServers, keysPath: string): string {
  // `target` skips the extra indexes that other programs have configured in apt.
  const start = `deb [signed-by=${encodeURI(keysPath)} target=Packages]`
  return `${start} ${main} ${SUITE} main\n${start} ${security} ${SUITE}-security main\n`
}
