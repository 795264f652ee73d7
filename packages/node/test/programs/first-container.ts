/**
 * usage: first-container.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Runs the README's first container on two machines and a witness, from a registry in their LAN,
 * and cuts the power under it. Prints what it does, and fails if a client does not get its page.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { startLocalRegistry } from '@mycelium/compose/testing'
import { House } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { pushArchive } from '../push-archive.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const SLACK = 3
const PAGE = /^200 nginx\S* "Welcome to nginx!\\n"$/
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)

/** Asks for the page at each line of its input, always over the one connection that it opened. */
const CLIENT = `const [host, port] = process.argv.slice(1)
  const socket = net.connect(port, host)
  const agent = new http.Agent({ keepAlive: true })
  agent.createConnection = () => socket
  readline.createInterface(process.stdin).on('line', () => {
    if (socket.destroyed) throw new Error('the connection has ended')
    http.get({ host, port, agent }, async (answer) => {
      const body = (await answer.toArray()).join('')
      console.log(answer.statusCode, answer.headers.server, JSON.stringify(body))
    })
  })`

const readme = readFileSync(new URL('../../../../README.md', import.meta.url), 'utf8')
const [, port = ''] = /-- run -p (\d+):80 nginx /.exec(readme) ?? assert.fail('no line in README')

const house = await House.form({ folder, signal: new AbortController().signal, note }, SLACK)
const { prefix, address: laptop } = house.laptop

/** Opens a connection from the laptop. @returns a function that gets the page over it */
function connect(host: string): () => Promise<string> {
  const [program = '', ...args] = [...prefix, process.execPath, '-e', CLIENT, host, port]
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]()
  return async () => {
    child.stdin.write('\n')
    return String((await answers.next()).value)
  }
}

// This process has no way into the LAN, so it fills the registries through one of its own.
execFileSync('ip', ['link', 'set', 'lo', 'up'])
const own = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory: folder })
const { archivePath } = await prepareContainerArchive('nginx')
await pushArchive(archivePath, new URL(`http://${own.host}/v2/nginx/`))
const inLan = { prefix, address: laptop, directory: folder }
const secure = await startLocalRegistry({ ...inLan, hasTls: true })
const plain = await startLocalRegistry(inLan)

process.env['NODE_EXTRA_CA_CERTS'] = secure.certificatePath
note(await house.nodes[0].type(['run', '-p', `${port}:80`, `${secure.host}/nginx`]))
const { runner, address } = await house.waitProtected('nginx')
const getPage = connect(address)
assert.match(await getPage(), PAGE)

note(`${runner.name}, which runs it, loses power`)
await runner.pullPlug()
assert.match(await getPage(), PAGE)
note('the open connection has got the page')
assert.match(await connect(address)(), PAGE)

// Only a real guest shows that its engine takes new settings while it runs.
// The other machine is off, so the project asks for no standby.
const options = ['--replace', '--plain-http', '--backups', '0', '-p', `${port}:80`]
note(await house.otherThan(runner).type(['run', ...options, `${plain.host}/nginx`]))
assert.match(await connect(address)(), PAGE)
// All that it has started ends with it.
process.exit(0)
