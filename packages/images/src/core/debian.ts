/** Selects the Debian and Ubuntu packages from which guests are built. */
import type { GuestArchitecture } from './architecture.ts'

export interface DebianNames {
  readonly architecture: string
  /** The library directory of this architecture, under /lib and /usr/lib. */
  readonly libraryFolder: string
  /** An empty package that depends on the newest kernel. */
  readonly kernelMetaPackage: string
  /** The compiler that builds static programs for the guest. */
  readonly compiler: string
  readonly compilerPackage: string
}

const ARCHITECTURES = { x86_64: 'amd64', aarch64: 'arm64' } as const

/**
 * Returns whose package names a system uses. A derivative names its bases in `ID_LIKE`, and has
 * Ubuntu's packages if that is one of them.
 *
 * @param osRelease - the text of os-release(5)
 */
export function distributionOf(osRelease: string): 'debian' | 'ubuntu' {
  const values = [...osRelease.matchAll(/^ID(?:_LIKE)?=(.*)$/gm)]
  const ids = values.flatMap(([, value = '']) => value.split(/["'\s]/))
  return ids.includes('ubuntu') ? 'ubuntu' : 'debian'
}

/**
 * @param distribution - see {@link distributionOf}
 * @param foreign - true if the guest's architecture differs from this machine's
 */
export function debianNames(
  architecture: GuestArchitecture,
  distribution: string,
  foreign: boolean,
): DebianNames {
  const debianArchitecture = ARCHITECTURES[architecture]
  const triple = `${architecture}-linux-gnu`
  return {
    architecture: debianArchitecture,
    libraryFolder: triple,
    // Both are small kernels for VMs, which are faster to read, verify and boot.
    kernelMetaPackage:
      distribution === 'ubuntu' ? 'linux-image-virtual' : `linux-image-cloud-${debianArchitecture}`,
    compiler: foreign ? `${triple}-gcc` : 'cc',
    compilerPackage: foreign ? `gcc-${triple.replace('_', '-')}` : 'gcc libc6-dev',
  }
}

/**
 * The maximum number of kernels to try. The newest may have been removed from the server since the
 * last `apt-get update`.
 */
export const KERNELS_TRIED_MAX = 3

/**
 * Returns the kernels that a meta package depends on, newest first.
 *
 * @param records - the output of `apt-cache show`
 */
export function kernelPackages(records: string): string[] {
  const names = [...records.matchAll(/^Depends:(.*)$/gm)]
    .flatMap(([, line = '']) => line.split(','))
    .map((one) => /^\s*(linux-image-\d[\w.+~-]*)/.exec(one)?.[1])
    .filter((name) => name !== undefined)
  return [...new Set(names)].slice(0, KERNELS_TRIED_MAX)
}

/**
 * Returns why a transfer failed, unless it had no error or a server refused a file, as it does with
 * 404 if the lists are outdated.
 *
 * @param progress - the output of `apt-get`, in which the reason follows each line with `Err:`
 */
export function whyUnreached(progress: string): string | undefined {
  const reasons = [...progress.matchAll(/^Err:.*\n +(.+)$/gm)].map(([, reason = '']) => reason)
  return reasons.some((reason) => /^4\d\d /.test(reason)) ? undefined : reasons[0]
}

/** @param uris - the output of `apt-get download --print-uris`: URI, file, size and digest */
export function downloadBytes(uris: string): number {
  return [...uris.matchAll(/^'[^']*' \S+ (\d+) /gm)].reduce((sum, [, one]) => sum + Number(one), 0)
}

/** Returns the names of the files in the same output, which include the packages' versions. */
export function downloadNames(uris: string): string[] {
  return [...uris.matchAll(/^'[^']*' (\S+) /gm)].map(([, name = '']) => name)
}

/** Like {@link downloadNames}, for the files of the security archive, which has its own pool. */
export function securityNames(uris: string): string[] {
  return downloadNames((uris.match(/^'[^']*\/pool\/updates\/.*/gm) ?? []).join('\n'))
}

/**
 * The modules for a guest's network card, disk and balloon, in dependency order for the known
 * kernels. Another order only causes kernel warnings. Built-in modules have no file.
 */
export const KERNEL_MODULES: readonly string[] = [
  ...['virtio_ring', 'virtio', 'virtio_pci_legacy_dev', 'virtio_pci_modern_dev', 'virtio_pci'],
  ...['failover', 'net_failover', 'virtio_net', 'virtio_blk', 'virtio_balloon'],
  ...['crc16', 'crc32c_generic', 'mbcache', 'jbd2', 'ext4'],
]

/**
 * Returns the packages and the libraries that they depend on. Other dependencies set up a machine
 * (users, services, scripts), which a single-program guest does not need.
 *
 * @param graph - the output of `apt-cache depends --recurse`
 * @param without - name prefixes of libraries to leave out, along with their dependencies
 */
export function withLibraries(
  names: readonly string[],
  graph: string,
  without: readonly string[] = [],
): string[] {
  const found = new Set(names)
  const dependencies = parseDependencies(graph)
  // Iterating over a set also visits the elements that are added meanwhile.
  for (const one of found) {
    for (const dependency of dependencies.get(one) ?? []) {
      const isLeftOut = without.some((start) => dependency.startsWith(start))
      if (/^(?:lib|zlib)/.test(dependency) && !isLeftOut) found.add(dependency)
    }
  }
  return [...found]
}

/** Parses the graph. Of several alternatives it takes the first, as apt would. */
function parseDependencies(graph: string): ReadonlyMap<string, readonly string[]> {
  const dependencies = new Map<string, string[]>()
  let current: string[] = []
  let isAlternative = false
  for (const line of graph.split('\n')) {
    const [, bar, name] = /^ ([ |])(?:Pre)?Depends: (\S+)$/.exec(line) ?? []
    if (name !== undefined) {
      if (!isAlternative) current.push(name)
      isAlternative = bar === '|'
    } else if (/^\S/.test(line)) {
      current = []
      dependencies.set(line, current)
    }
  }
  return dependencies
}
