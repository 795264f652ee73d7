/** Starts our daemons and serf's agents on loopback, and reads their logs. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from '@mycelium/test-support/member-process'
import { writeStateFile } from '@mycelium/component'
import { run } from '../../src/cli.ts'
import type { Product } from './agents.ts'

/** The first nodes are full nodes and vote. The others are light nodes. */
const FULL_NODES = 3

const bin = fileURLToPath(new URL('../../dist/bin.js', import.meta.url))

/** Runs a command in this process, which saves the start of Node for each of them. */
async function command(...args: readonly string[]): Promise<string> {
  const written = { stdout: '', stderr: '' }
  const exitCode = await run([...args], {
    stdout: { write: (text) => (written.stdout += text) },
    stderr: { write: (text) => (written.stderr += text) },
  })
  if (exitCode !== 0) throw new Error(`mycelium ${args.join(' ')}: ${written.stderr}`)
  return written.stdout
}

export function mycelium(folder: string, meshNodes: number): Product {
  const at = (index: number): string[] => {
    return ['--data-dir', join(folder, String(index)), '--config-dir', folder]
  }
  return {
    prepare: async (index) => {
      if (index === 0) {
        await writeStateFile(join(folder, 'config.yaml'), `meshNodes: ${meshNodes}\nvms: false\n`)
        await command('init', '--name', 'bench', ...at(0))
      } else {
        const type = index < FULL_NODES ? 'full' : 'light'
        const file = join(folder, 'token')
        await writeStateFile(file, await command('token', 'create', '--type', type, ...at(0)))
        await command('join', '--token-file', file, ...at(index))
      }
      const shown = await command('identity', 'show', '-o', 'json', ...at(index))
      const { node } = JSON.parse(shown) as { readonly node: string }
      const up = ['up', '--listen', '/ip4/127.0.0.1/tcp/0', ...at(index)]
      return { name: node, command: [process.execPath, bin, ...up] }
    },
    read: (line) => {
      if (line.includes('"event":"node started"')) return 'started'
      const [, state, member] = /"event":"member (alive|away)","node":"(\w+)"/.exec(line) ?? []
      return member === undefined ? undefined : { member, isAlive: state === 'alive' }
    },
  }
}

/** Debian's serf, with its default profile for a LAN. */
export async function serf(count: number): Promise<Product> {
  const ports = await freePorts(2 * count)
  const address = (index: number): string => `127.0.0.1:${ports[index]}`
  return {
    prepare: (index) => {
      const name = `node${index}`
      const own = [
        `-node=${name}`,
        `-bind=${address(index)}`,
        `-rpc-addr=${address(count + index)}`,
      ]
      const joins = index === 0 ? [] : [`-join=${address(0)}`]
      return Promise.resolve({ name, command: ['serf', 'agent', ...own, ...joins] })
    },
    read: (line) => {
      if (line.includes('Serf agent running')) return 'started'
      const [, event, member] = /serf: EventMember(Join|Failed): (\w+)/.exec(line) ?? []
      return member === undefined ? undefined : { member, isAlive: event === 'Join' }
    },
  }
}
