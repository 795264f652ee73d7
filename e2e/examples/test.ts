/**
 * Publishes all packages to a registry on loopback, and uses them from there in projects outside
 * the checkout: the five main libraries, the demo, and the examples through kills. Prints TAP.
 * The long form has more kills, and leaves the libraries and the demo to the short form.
 */
import assert from 'node:assert/strict'
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { installNode, oldestNode } from '../../test-support/published/installed.ts'
import { ARCHITECTURES, PREBUILDS } from '../../test-support/published/prebuilds.ts'
import { published, SCOPE } from '../../test-support/published/tarballs.ts'
import { IS_LONG_FORM, shortOrLong } from '../../test-support/long-form.ts'
import { root } from '../../test-support/system.ts'
import { EXAMPLES, EXAMPLES_DIRECTORY, runWithKills } from './projects.ts'
import { startRegistry } from './registry.ts'

const LIBRARIES = shortOrLong(['spores', 'consensus', 'ram', 'rhizomorph', 'storage'], [])
const EXAMPLE_LINES_MAX = 40
const KILLS = shortOrLong(3, 20)
const DEMO_OPTIONS = ['--kills', '1', '--seconds', '1']
/** The time limit of one command. The demo may have to build its guest first. */
const COMMAND_TIMEOUT_MS = 900_000
const PUBLISH = join(root, 'scripts/publish.ts')

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const folder = mkdtempSync(join(tmpdir(), 'published-'))
stack.defer(() => rmSync(folder, { recursive: true, force: true }))
chmodSync(folder, 0o711) // Under root, the demo's QEMU runs as another user.
const registry = await startRegistry(stack, join(folder, 'registry'))
const node = installNode(oldestNode(), join(folder, 'oldest'))

/** Returns an environment in which npm has a new cache, and these lines as its only settings. */
function npmWith(name: string, lines: readonly string[]): NodeJS.ProcessEnv {
  const file = join(folder, `${name}.npmrc`)
  const own = [`cache=${join(folder, name)}`, 'audit=false', 'update-notifier=false']
  writeFileSync(file, [...lines, ...own].join('\n'), { mode: 0o600 })
  const others = Object.entries(process.env).filter(([key]) => !/^npm_/i.test(key))
  return { ...Object.fromEntries(others), npm_config_userconfig: file }
}

/** Runs a command and returns its standard output. Rejects with all its output if it fails. */
async function run(words: readonly string[], cwd: string, env: NodeJS.ProcessEnv): Promise<string> {
  const [program = '', ...args] = words
  try {
    const options = { cwd, env, timeout: COMMAND_TIMEOUT_MS }
    return (await promisify(execFile)(program, args, options)).stdout
  } catch (cause) {
    const { code, stdout, stderr } = cause as Readonly<Record<string, unknown>>
    throw new Error(`${words.join(' ')} ended with ${code}:\n${stdout}${stderr}`, { cause })
  }
}

describe('npm run publish', async () => {
  // Every setting of npm leads to this server, which must never get a connection.
  let strayCount = 0
  const other = stack.use(createServer((socket) => void (strayCount++, socket.destroy())))
  await once(other.listen(0, '127.0.0.1'), 'listening')
  const otherUrl = `http://127.0.0.1:${(other.address() as AddressInfo).port}/`
  const settings = ['registry', '@mycelium:registry', 'proxy', 'https-proxy']
  const lines = settings.map((name) => `${name}=${otherUrl}`)
  const env = {
    ...npmWith('publisher', [...lines, 'dry-run=true', registry.login]),
    ...Object.fromEntries(settings.map((name) => [`npm_config_${name}`, otherUrl])),
    HTTP_PROXY: otherUrl,
  }
  const command = [process.execPath, PUBLISH, '--registry', registry.url]

  test('has no default registry', async () => {
    await assert.rejects(
      run([process.execPath, PUBLISH], root, env),
      /with 2:\n.*name the registry/,
    )
  })

  /** Publishes a fit tarball and one without prebuilds that has this manifest. */
  async function publishBeside(manifest: object): Promise<string> {
    const tarballs = [{ name: `${SCOPE}fit` }, manifest].map((one) => {
      const cwd = mkdtempSync(join(folder, 'tarball-'))
      mkdirSync(join(cwd, 'package'))
      writeFileSync(join(cwd, 'package/package.json'), JSON.stringify({ ...one, version: '0.0.1' }))
      execFileSync('tar', ['-czf', 'it.tgz', 'package'], { cwd })
      return join(cwd, 'it.tgz')
    })
    const code = `import { publish } from './scripts/release/registry.ts'
publish(process.argv.slice(2), new URL(process.argv[1]))`
    return await run([process.execPath, '--eval', code, registry.url, ...tarballs], root, env)
  }

  test('publishes nothing if a package lacks a prebuild or names a registry', async () => {
    await assert.rejects(
      publishBeside({ name: `${SCOPE}ram` }),
      /ram lacks .*linux-arm64\/ram\.node/,
    )
    const redirected = { name: `${SCOPE}disk`, publishConfig: { registry: otherUrl } }
    await assert.rejects(publishBeside(redirected), /disk must not set registry/)
    assert.equal((await fetch(`${registry.url}${SCOPE}fit`)).status, 404)
  })

  test('publishes all packages after their dependencies, although it is killed once', async () => {
    const killed = spawn(process.execPath, command.slice(1), {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
      detached: true, // A process group can be killed as a whole.
    })
    const first: string[] = []
    for await (const line of createInterface(killed.stdout)) {
      if (first.push(line) === 2) process.kill(-killed.pid!, 'SIGKILL')
    }
    const said = (await run(command, root, env)).trim().split('\n')
    assert.ok(first.length >= 2, 'the first run has failed')
    assert.deepEqual(
      said.slice(0, first.length),
      first.map((line) => `${line.replace('+', '=')} is already there`),
    )
    const ids = said.map((line) => line.split(' ')[1] ?? '')
    assert.deepEqual(ids.toSorted(), published.map((one) => `${one.name}@${one.version}`).sort())
    const indexOf = (name: string): number => ids.findIndex((id) => id.startsWith(`${name}@`))
    for (const { name, version, dependencies = {} } of published) {
      assert.equal((await fetch(`${registry.url}${name}/${version}`)).status, 200, name)
      for (const one of Object.keys(dependencies)) assert.ok(indexOf(one) < indexOf(name), name)
    }
  })

  test('has ignored the registries and proxies that npm is configured with', () => {
    assert.equal(strayCount, 0)
  })
})

const user = npmWith('user', [`registry=${registry.url}`, 'noproxy=127.0.0.1'])
/** The environment of a user who has only Node, npm and a shell, and no compiler. */
const bare = { ...user, PATH: join(folder, 'bin') }
mkdirSync(bare.PATH)
symlinkSync(process.execPath, join(bare.PATH, 'node'))
for (const name of ['npm', 'sh']) {
  const path = execFileSync('sh', ['-c', 'command -v "$0"', name], { encoding: 'utf8' }).trim()
  symlinkSync(path, join(bare.PATH, name))
}

function emptyProject(name: string): string {
  const project = join(folder, 'projects', name)
  mkdirSync(project, { recursive: true })
  writeFileSync(join(project, 'package.json'), '{"private":true}\n')
  return project
}

for (const name of LIBRARIES) {
  test(`npm install ${SCOPE}${name} needs no compiler, and the library loads`, async () => {
    const project = emptyProject(name)
    await run(['npm', 'install', SCOPE + name], project, bare)
    // npm would skip an optional package that fails to compile.
    assert.doesNotMatch(readFileSync(join(project, 'package-lock.json'), 'utf8'), /InstallScript/)
    const prebuilds = join(project, 'node_modules', SCOPE + name, 'prebuilds')
    for (const file of PREBUILDS[name] ?? []) {
      // The field `e_machine` of the ELF header is 62 for x86-64, and 183 for arm64.
      const machines = ARCHITECTURES.map((arch) =>
        readFileSync(join(prebuilds, `linux-${arch}`, file)).readUInt16LE(18),
      )
      assert.deepEqual(machines, [62, 183], file)
    }
    await run([node, '--eval', `import('${SCOPE}${name}')`], project, bare)
  })
}

if (!IS_LONG_FORM) {
  test(`npx ${SCOPE}node demo passes`, async () => {
    const words = ['npx', '--yes', `${SCOPE}node`, 'demo', ...DEMO_OPTIONS, '-o', 'json']
    const report: unknown = JSON.parse(await run(words, emptyProject('demo'), user))
    assert.partialDeepStrictEqual(report, { ok: true, missing: 0, connectionSurvived: true })
  })
}

test('the examples are a ledger, a limiter, a memory and a scheduler', () => {
  assert.deepEqual(EXAMPLES, ['ledger', 'limiter', 'memory', 'scheduler'])
})

for (const name of EXAMPLES) {
  describe(`the example ${name}`, () => {
    const directory = join(folder, 'projects', name)
    const filter = (path: string): boolean => basename(path) !== 'node_modules'
    cpSync(join(EXAMPLES_DIRECTORY, name), directory, { recursive: true, filter })

    test(`has at most ${EXAMPLE_LINES_MAX} lines`, () => {
      const lines = readFileSync(join(directory, 'main.ts'), 'utf8').trimEnd().split('\n')
      assert.ok(lines.length <= EXAMPLE_LINES_MAX, `it has ${lines.length}`)
    })

    test('installs, and compiles with strict TypeScript', async () => {
      await run(['npm', 'install'], directory, bare)
      await run(['npm', 'run', 'check', '--', '--strict'], directory, bare)
    })

    test(`loses nothing acknowledged in ${KILLS} kills, on the oldest Node`, async () => {
      await runWithKills(name, { directory, node, nodeArguments: [], kills: KILLS })
    })
  })
}
