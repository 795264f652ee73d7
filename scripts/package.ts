/** Builds the Debian package and the plain archive of the command; `--help` says how. */
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { VERSION } from '../packages/component/src/core/versions.ts'
import { version } from '../packages/node/src/version.ts'
import { argumentFault, EXIT_MACHINE_LACKS, missingTools, root } from '../test-support/system.ts'
import { buildPackages } from './package/build.ts'
import { TARGETS } from './package/targets.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2
const OUT_DEFAULT = 'build/packages'

const USAGE = `usage: npm run package -- [--arch amd64|arm64]... [--version VERSION] [--out DIR]

Build mycelium_VERSION_ARCH.deb and mycelium_VERSION_ARCH.tar.gz, and print their paths. Both
contain the command, its native code and Node.

  --arch ARCH        build for this architecture; may be repeated (default: this machine's)
  --version VERSION  the version of the package and of its program (default: ${version()})
  --out DIR          write the files to DIR (default: ${OUT_DEFAULT} in this clone)
  -h, --help         show this text`

function fail(error: unknown, exitCode: number): never {
  console.error(`package: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(exitCode)
}

function readOptions() {
  try {
    return parseArgs({
      options: {
        arch: { type: 'string', multiple: true },
        version: { type: 'string', default: version() },
        out: { type: 'string', default: join(root, OUT_DEFAULT) },
        help: { type: 'boolean', short: 'h' },
      },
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
if (!VERSION.test(options.version))
  fail(`--version must be like 1.4.0 or 1.4.0-rc.1, got ${options.version}`, EXIT_USAGE)
const targets =
  options.arch?.map(
    (name) =>
      TARGETS.find((one) => one.name === name) ??
      fail(`--arch must be amd64 or arm64, got ${name}`, EXIT_USAGE),
  ) ?? TARGETS.filter(({ arch }) => arch === process.arch)
const missing = missingTools(['dpkg-deb'], 'dpkg')
if (missing !== undefined) fail(missing, EXIT_MACHINE_LACKS)

// npm runs scripts in the root of the clone. INIT_CWD is the directory in which the user called it.
const directory = resolve(process.env['INIT_CWD'] ?? '', options.out)
try {
  for (const target of new Set(targets))
    console.log((await buildPackages({ target, version: options.version, directory })).join('\n'))
} catch (error) {
  fail(error, EXIT_FAILED)
}
