/** Types the dev network commands of docs/tutorials/first-network.md into a terminal, verbatim. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { stripVTControlCharacters } from 'node:util'
import { isFound } from '@mycelium/component/cli'
import { checkWay } from '@mycelium/lan'
import { expect, it, onTestFinished } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { until, withEnvironment } from '../../packages/node/test/process-family.ts'

/** A package of the guest may have to be fetched first. */
const TEST_MS_MAX = 300_000

const lack = await whyNot()
const why = lack === '' ? '' : ` (not tried: ${lack})`

async function whyNot(): Promise<string> {
  if (!(await isFound())) return 'this machine has a node of its own'
  try {
    checkWay()
    return ''
  } catch (error) {
    return (error as Error).message
  }
}

interface Terminal {
  readonly child: ChildProcess
  /** Returns everything that the terminal has shown so far. */
  readonly shown: () => string
}

/** Runs a command in a pseudo-terminal, using `script` of util-linux. */
function type(command: string, env: NodeJS.ProcessEnv): Terminal {
  // Without `exec`, dash would remain the parent, and `script` would report its death from Ctrl-C.
  const child = spawn('script', ['-qefc', `exec ${command}`, '/dev/null'], {
    env: { ...env, SHELL: '/bin/sh' },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  let shown = ''
  child.stdout?.setEncoding('utf8').on('data', (part: string) => (shown += part))
  return { child, shown: () => stripVTControlCharacters(shown).replaceAll('\r', '') }
}

/** Sends PING to a Redis server, and returns the reply. */
async function ping(endpoint: string): Promise<string> {
  const [host = '', port] = endpoint.split(':')
  const socket = connect({ host, port: Number(port) })
  socket.end('PING\r\n')
  return await text(socket)
}

it.skipIf(lack !== '')(
  `up --dev and the commands that it suggests work exactly as printed${why}`,
  { timeout: TEST_MS_MAX },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
    const program = join(folder, 'mycelium')
    writeFileSync(program, `#!/bin/sh\nexec '${process.execPath}' '${BUNDLE}' "$@"\n`)
    chmodSync(program, 0o755)
    // Imitate a user's shell, which has no npm variables and sets no directory.
    const inherited = Object.entries(process.env).filter(([name]) => !/^(npm|MYCELIUM)_/.test(name))
    const PATH = `${folder}:${process.env['PATH'] ?? ''}`
    const env = { ...Object.fromEntries(inherited), PATH, TMPDIR: folder }
    const { child, shown } = type('mycelium up --dev', env)
    onTestFinished(() => {
      child.kill('SIGKILL')
      rmSync(folder, { recursive: true, force: true })
    })
    const said = (pattern: RegExp) => until(() => pattern.exec(shown())?.[1])
    const command = await said(/^ *(mycelium vm create .*?) *#/m)

    const second = type(command, env)
    const [code] = (await once(second.child, 'exit')) as [number]
    const answer = second.shown()
    expect(code, answer).toBe(0)
    expect(answer).toMatch(/^in the dev network \S+mycelium-dev-\S+$/m)
    expect(answer).toMatch(/^cache runs without a standby, as no other node can be one: /m)
    const [, endpoint = ''] = /^it answers at (\S+)$/m.exec(answer) ?? []
    expect(await ping(endpoint)).toBe('+PONG\r\n')
    expect(shown()).toMatch(/^\d\d:\d\d:\d\d {2}cache runs here$/m)
    expect(shown()).not.toContain('{')

    child.stdin?.write('\u0003')
    expect(await once(child, 'exit')).toEqual([0, null])
    expect(shown()).toMatch(/this node is stopping\n$/)
    expect(readdirSync(folder)).toEqual(['mycelium'])
    expect(withEnvironment(`TMPDIR=${folder}`)).toEqual([])
  },
)
