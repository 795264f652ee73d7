/** Where the packages of Debian 13 come from, whatever this machine runs. */

const SUITE = 'trixie'

export interface DebianServers {
  readonly main: string
  readonly security: string
}

/** A mirror has the security updates beside the rest. */
export function serversOfMirror(mirror: string): DebianServers {
  const main = mirror.replace(/\/+$/, '')
  return { main, security: `${main}-security` }
}

/**
 * Those of a machine that runs Debian. Other makers name their folders and releases as Debian does,
 * but have no release of updates.
 *
 * @param targets - a line `RELEASE COMPONENT URI` for each source of apt
 */
export function serversOfTargets(targets: string): DebianServers | undefined {
  const find = (suffix: string): string | undefined => {
    const release = `(?:bookworm|trixie|forky|(?:old)*stable|testing)${suffix}`
    return new RegExp(`^${release} main (\\S+?)/?$`, 'm').exec(targets)?.[1]
  }
  const [main, security] = [find('-updates'), find('-security')]
  return main === undefined || security === undefined ? undefined : { main, security }
}

/** @param template - Debian.info of python-apt-common, which Ubuntu has too */
export function serversOfTemplate(template: string): DebianServers | undefined {
  const mirror = /^BaseURI: (\S+\/debian)\/?$/m.exec(template)?.[1]
  return mirror === undefined ? undefined : serversOfMirror(mirror)
}

/** A sources.list(5) by which apt takes only what one of the keys has signed. */
export function debianSources({ main, security }: DebianServers, keysPath: string): string {
  // Target: none of the indexes that other programs have asked apt for.
  const start = `deb [signed-by=${encodeURI(keysPath)} target=Packages]`
  return `${start} ${main} ${SUITE} main\n${start} ${security} ${SUITE}-security main\n`
}
