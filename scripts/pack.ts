/** Packs libraries for use in another project; `--help` says how. */
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { argumentFault, root } from '../test-support/system.ts'
import { pack, withDependencies } from '../test-support/published/tarballs.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2
const OUT_DEFAULT = 'build/packages'

const USAGE = `usage: npm run pack -- NAME... [--out DIR]

Pack the named packages, such as spores or @mycelium/spores, and all @mycelium packages that they
depend on. Print the command that installs the tarballs in another project.

  --out DIR   write the tarballs to DIR (default: ${OUT_DEFAULT} in this clone)
  -h, --help  show this text`

function fail(error: unknown, exitCode: number): never {
  console.error(`pack: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(exitCode)
}

function readArguments() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: { out: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
    })
  } catch (error) {
    return fail(argumentFault(error), EXIT_USAGE)
  }
}

/** Quotes a path for a POSIX shell if it has a character that the shell would interpret. */
function quote(path: string): string {
  return /^[\w./@+-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`
}

const { values, positionals: names } = readArguments()
if (values.help === true) {
  console.log(USAGE)
  process.exit(0)
}
if (names.length === 0) fail('name at least one package, as in: npm run pack -- spores', EXIT_USAGE)

// npm runs scripts in the root of the clone. INIT_CWD is the directory in which the user called it.
const directory = resolve(process.env['INIT_CWD'] ?? '', values.out ?? join(root, OUT_DEFAULT))
try {
  const packages = withDependencies(names)
  const tarballs = pack(packages, directory)
  const overrides = packages.map(
    ({ name }, at) => `  "${name}": ${JSON.stringify(`file:${tarballs[at]}`)}`,
  )
  console.error(`The tarballs are in ${directory}.`)
  console.error(
    'With pnpm, first add this to pnpm-workspace.yaml, or it asks the registry for them:',
  )
  console.error(['overrides:', ...overrides].join('\n'))
  console.error('With npm, run this in your project:')
  console.log(`npm install ${tarballs.map(quote).join(' ')}`)
} catch (error) {
  fail(error, error instanceof RangeError ? EXIT_USAGE : EXIT_FAILED)
}
