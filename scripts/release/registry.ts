/** Publishes tarballs to one registry. npm does the uploads, with the user's login for it. */
import { execFileSync, spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { ARCHITECTURES, PREBUILDS } from '../../test-support/published/prebuilds.ts'
import { type Manifest, SCOPE, shortName } from '../../test-support/published/tarballs.ts'

/** The keys of `publishConfig` that cannot choose a registry. */
const PUBLISH_CONFIG_KEYS = ['access', 'executableFiles']
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/

interface Tarball extends Manifest {
  readonly path: string
}

/**
 * Publishes the tarballs whose version the registry lacks, each after those that it depends on.
 * Throws before the first upload if one of them is not fit to be published.
 */
export function publish(paths: readonly string[], registry: URL): void {
  for (const tarball of inDependencyOrder(paths.map(readTarball))) {
    const id = `${tarball.name}@${tarball.version}`
    const integrity = integrityIn(registry, id)
    if (integrity === undefined) {
      const args = ['publish', tarball.path, '--dry-run=false', ...optionsFor(registry)]
      // npm prints a line for the package, and may ask for a one-time password.
      if (spawnSync('npm', args, { stdio: 'inherit' }).status === 0) continue
      throw new Error(`${id} was not published; the same command continues with it`)
    }
    const isSame = integrity === `sha512-${hash('sha512', readFileSync(tarball.path), 'base64')}`
    console.log(`= ${id} is already there${isSame ? '' : ', from another build'}`)
  }
}

/** Returns npm's options. Those on the command line win over its files and the environment. */
function optionsFor({ href, hostname }: URL): string[] {
  return [
    `--registry=${href}`,
    `--${SCOPE.slice(0, -1)}:registry=${href}`,
    // A proxy would take a loopback address for one of its own machine.
    ...(LOOPBACK.test(hostname) ? [`--noproxy=${hostname}`] : []),
    '--loglevel=warn',
  ]
}

/** Returns the hash that the registry has for `NAME@VERSION`, or `undefined` if it lacks that. */
function integrityIn(registry: URL, id: string): string | undefined {
  const args = ['view', id, 'dist', '--json', '--prefer-online', ...optionsFor(registry)]
  const { status, stdout, stderr, error } = spawnSync('npm', args, { encoding: 'utf8' })
  if (error !== undefined) throw error
  const found = JSON.parse(stdout.trim() || '{}') as {
    readonly integrity?: string
    readonly shasum?: string
    readonly error?: { readonly code?: string }
  }
  if (status === 0 || found.error?.code === 'E404') return found.integrity ?? found.shasum
  throw new Error(`cannot ask ${registry.href} for ${id}:\n${stderr.trim()}`)
}

/** Reads the manifest of a tarball. Throws if it lacks a prebuild or could go somewhere else. */
function readTarball(path: string): Tarball {
  const tar = (...args: readonly string[]): string =>
    execFileSync('tar', ['-zf', path, ...args], { encoding: 'utf8' })
  const manifest = JSON.parse(tar('-xO', 'package/package.json')) as Manifest
  const { name, publishConfig = {} } = manifest
  if (!name.startsWith(SCOPE)) throw new Error(`${name} is outside the scope ${SCOPE}`)
  const key = Object.keys(publishConfig).find((one) => !PUBLISH_CONFIG_KEYS.includes(one))
  if (key !== undefined) throw new Error(`${name} must not set ${key} in its publishConfig`)
  const entries = tar('-t').split('\n')
  const missing = (PREBUILDS[shortName(manifest)] ?? [])
    .flatMap((file) => ARCHITECTURES.map((arch) => `prebuilds/linux-${arch}/${file}`))
    .filter((file) => !entries.includes(`package/${file}`))
  if (missing.length > 0) throw new Error(`${name} lacks ${missing.join(', ')}`)
  return { ...manifest, path }
}

/** Sorts dependencies before their dependents. The layers of the packages rule out cycles. */
function inDependencyOrder(tarballs: readonly Tarball[]): ReadonlySet<Tarball> {
  const ordered = new Set<Tarball>()
  const add = (tarball: Tarball): void => {
    if (ordered.has(tarball)) return
    tarballs.filter(({ name }) => name in (tarball.dependencies ?? {})).forEach(add)
    ordered.add(tarball)
  }
  tarballs.forEach(add)
  return ordered
}
