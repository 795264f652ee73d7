/** Runs tutorial.ts on stock machines, after it has fetched and built what they need. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import * as images from '../../packages/images/src/index.ts'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import {
  buildRelease,
  releasedCommits,
  whyNoReleases,
} from '../../test-support/release-checkouts.ts'
import { argumentFault, EXIT_MACHINE_LACKS, missingTools, root } from '../../test-support/system.ts'
import { requireRoot, runIsolated } from './isolation.ts'
import { downloadPackages, prepareRoot, STOCK_CACHE, type SystemName, SYSTEMS } from './root.ts'
import type { Package, TutorialInit } from './tutorial.ts'

const NAMES = Object.keys(SYSTEMS) as SystemName[]
const USAGE = `usage: sudo npm run test:stock -- [--long | --release] [--system NAME]

Installs the package on two stock machines with a firewall, and follows the first tutorial there.

  --long         go on after the pulled plug, with a restart, a newer package, reboots and shutdowns
  --release      begin with the package of the latest release, and replace it under a client
  --system NAME  ${NAMES.join(' or ')} (default: the first, and with --long both)
  -h, --help     show this text`

/** The layer of the machines' file system with what they would otherwise download. */
const DOWNLOADS = join(STOCK_CACHE, 'downloads')
/** The same layer for the latest release. */
const RELEASED_DOWNLOADS = join(STOCK_CACHE, 'released-downloads')
/** A library that QEMU loads. The long form installs it again, as a security update would. */
const LIBRARY = 'libpixman-1-0'

const { isLong, isFromRelease, systems } = readArguments()
requireRoot('npm run test:stock')
const lacks = missingTools(
  ['ip', 'dnsmasq', 'docker-registry', 'openssl'],
  'iproute2 dnsmasq-base docker-registry openssl',
)
if (lacks !== undefined) {
  console.error(lacks)
  process.exit(EXIT_MACHINE_LACKS)
}

const lacksRelease = isFromRelease ? whyNoReleases() : undefined
if (lacksRelease !== undefined) {
  console.log(`1..0 # SKIP ${lacksRelease}`)
  process.exit(0)
}

console.log('# preparing the package, the guest and the image')
rmSync(join(DOWNLOADS, 'srv'), { recursive: true, force: true })
const current = buildPackage('current')
const update = isLong && { newer: buildPackage('newer', '--version', '99.0.0'), library: LIBRARY }
await fillCaches(images, DOWNLOADS)
const released = isFromRelease && (await prepareRelease())
const { archivePath } = await images.prepareContainerArchive('nginx')

for (const [index, system] of systems.entries()) {
  console.log(`# Subtest: ${system}`)
  const folder = prepareRoot(system)
  copyFileSync(join(DOWNLOADS, current.path), join(folder, 'tmp/mycelium.deb'))
  downloadPackages(folder, ['/tmp/mycelium.deb'])
  rmSync(join(folder, 'tmp/mycelium.deb'))
  const layers = [folder, DOWNLOADS, ...(released ? [RELEASED_DOWNLOADS] : [])]
  const init: TutorialInit = { layers, archivePath, current, released, update }
  const isOk = await runIsolated(join(import.meta.dirname, 'tutorial.ts'), [JSON.stringify(init)])
  console.log(`${isOk ? 'ok' : 'not ok'} ${index + 1} - ${system}`)
  if (!isOk) process.exitCode = 1
}
console.log(`1..${systems.length}`)

/** Builds the Debian package of this checkout. */
function buildPackage(name: string, ...options: readonly string[]): Package {
  const command = [process.execPath, ...process.execArgv, 'scripts/package.ts', ...options]
  return runPackager(name, root, command)
}

/** Builds the Debian package of the latest release, and the guest that it would download. */
async function prepareRelease(): Promise<Package> {
  const checkout = buildRelease(releasedCommits()[0] ?? '')
  const source = join(checkout, 'packages/images/src/index.ts')
  await fillCaches((await import(source)) as typeof images, RELEASED_DOWNLOADS)
  return runPackager('released', checkout, ['npm', 'run', '--silent', 'package', '--'])
}

function runPackager(name: string, cwd: string, command: readonly string[]): Package {
  const out = join(DOWNLOADS, 'srv', name)
  mkdirSync(out, { recursive: true })
  const [program = '', ...args] = [...command, '--arch', 'amd64', '--out', out]
  const printed = execFileSync(program, args, { cwd, encoding: 'utf8' })
  const [file = '', version = ''] = /mycelium_(\S+)_amd64\.deb/.exec(printed) ?? []
  return { path: join('/srv', name, file), version }
}

async function fillCaches(build: typeof images, layer: string): Promise<void> {
  // The daemon has a cache of its own, and the command uses that of root.
  await build.prepareComposeGuest({ cacheFolder: join(layer, 'var/cache/mycelium') })
  await build.prepareComposeProgram({ cacheFolder: join(layer, 'root/.cache/mycelium') })
}

function readArguments(): {
  isLong: boolean
  isFromRelease: boolean
  systems: readonly SystemName[]
} {
  try {
    const { values } = parseArgs({
      options: {
        long: { type: 'boolean', default: IS_LONG_FORM },
        release: { type: 'boolean', default: false },
        system: { type: 'string' },
        help: { type: 'boolean', short: 'h' },
      },
    })
    if (values.help) {
      console.log(USAGE)
      process.exit(0)
    }
    const isLong = values.long && !values.release
    const { system = isLong ? undefined : NAMES[0] } = values
    const chosen = NAMES.filter((name) => name === (system ?? name))
    if (chosen.length === 0) throw new Error(`There is no system '${system}'`)
    return { isLong, isFromRelease: values.release, systems: chosen }
  } catch (error) {
    console.error(`test:stock: ${argumentFault(error)}`)
    process.exit(2)
  }
}
