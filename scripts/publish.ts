/** Publishes all packages to a registry; `--help` says how. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { argumentFault, root } from '../test-support/system.ts'
import { ARCHITECTURES } from '../test-support/published/prebuilds.ts'
import { publish } from './release/registry.ts'
import { pack, published } from '../test-support/published/tarballs.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2

const USAGE = `usage: npm run publish -- --registry URL

Build the native code for x86-64 and arm64, and publish all packages. Versions that the registry
already has are left out, so the same command continues after an interruption. Log in first, with
npm login --registry URL.

  --registry URL  the registry (default: none, whatever npm is configured with)
  -h, --help      show this text`

function fail(error: unknown, exitCode: number): never {
  console.error(`publish: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(exitCode)
}

function readOptions() {
  try {
    return parseArgs({
      options: { registry: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
    }).values
  } catch (error) {
    return fail(argumentFault(error), EXIT_USAGE)
  }
}

const options = readOptions()
if (options.help === true) {
  console.log(USAGE)
  process.exit(0)
}
if (options.registry === undefined) {
  fail('name the registry, as in: npm run publish -- --registry URL', EXIT_USAGE)
}
const registry = /^https?:\/\/[^@?#]+$/.test(options.registry) ? URL.parse(options.registry) : null
if (registry === null) {
  fail('--registry must be an http or https URL without a login or a query', EXIT_USAGE)
}
// npm finds the login of a registry by its path, which must end like that of a directory.
if (!registry.pathname.endsWith('/')) registry.pathname += '/'

const prebuild = [join(root, 'scripts/build/prebuild.ts'), ...ARCHITECTURES]
const { status } = spawnSync(process.execPath, prebuild, { stdio: 'inherit' })
if (status !== 0)
  fail('the prebuilds are incomplete, so nothing is published', status ?? EXIT_FAILED)
try {
  publish(pack(published, join(root, 'build/published')), registry)
} catch (error) {
  fail(error, EXIT_FAILED)
}
