/** Tests restoring the shared state after a majority of the voters is lost. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, rmSync } from 'node:fs'
import type { CommandResult, FullStatus } from '@mycelium/drills/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

/** The timeout for one wait. A busy machine takes seconds to start a daemon. */
const PATIENCE = { timeout: 60_000, interval: 100 }

/** The timeout for the whole test, which starts seven daemons and took 27 s on two busy cores. */
const TEST_MS_MAX = 300_000

type Restored = CommandResult<'kv.restore'>

/**
 * One machine of a network. Its daemon is a child process, and keeps its address across restarts.
 */
class Machine {
  readonly folder: string
  #listen: string
  #daemon: ChildProcess | undefined
  /** The daemon's error output. */
  #said = ''

  /** @param at - the machine's index, which gives it a loopback address that nothing else uses */
  constructor(place: Place, at: number) {
    this.folder = place.path(`node-${at}`)
    this.#listen = `/ip4/127.0.0.${at + 2}/tcp/0`
  }

  up(): void {
    const args = ['up', '--data-dir', this.folder, '--listen', this.#listen]
    const daemon = spawn(process.execPath, [BUNDLE, ...args], {
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    this.#daemon = daemon
    this.#said = ''
    daemon.stderr.setEncoding('utf8').on('data', (text: string) => (this.#said += text))
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    const daemon = this.#daemon
    if (daemon === undefined) return
    this.#daemon = undefined
    this.#expectAlive(daemon)
    const exited = once(daemon, 'exit')
    daemon.kill(signal)
    await exited
  }

  #expectAlive(daemon: ChildProcess | undefined): void {
    const how = daemon?.exitCode ?? daemon?.signalCode ?? undefined
    if (how !== undefined) throw new Error(`${this.folder} ended with ${how}:\n${this.#said}`)
  }

  /** Runs a command on this machine, and returns its output. */
  async run(...args: string[]): Promise<string> {
    return await must(...args, '--data-dir', this.folder)
  }

  async ask<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.run(...args, '-o', 'json')) as T
  }

  /** Waits until this machine's shared state status satisfies `isRight`. */
  async untilState(isRight: (state: FullStatus['primary']) => boolean): Promise<void> {
    await vi.waitUntil(async () => {
      this.#expectAlive(this.#daemon)
      const { stdout } = await mycelium('status', '-o', 'json', '--data-dir', this.folder)
      const { primary, listening } = JSON.parse(stdout) as Partial<FullStatus>
      const [address] = listening ?? []
      if (address !== undefined) this.#listen = address.replace(/\/p2p\/.*$/, '')
      return primary !== undefined && isRight(primary)
    }, PATIENCE)
  }

  async put(key: string, value: string): Promise<bigint> {
    return BigInt((await this.ask<CommandResult<'kv.txn'>>('kv', 'put', key, value)).revision)
  }

  /** Returns all keys with their values. */
  async keys(...options: string[]): Promise<string> {
    return await this.run('kv', 'get', '', '--prefix', ...options)
  }

  async restore(...from: string[]): Promise<Restored> {
    return await this.ask<Restored>('kv', 'restore', ...from, '--yes')
  }

  async members(): Promise<CommandResult<'members.list'>['members']> {
    return (await this.ask<CommandResult<'members.list'>>('members', 'list')).members
  }
}

type Three = [Machine, Machine, Machine]

const generationOf = (group: string): number => Number(group.split('.', 1)[0])

it(
  'restore recreates the shared state on the last voter, and the others rejoin it',
  async () => {
    const place = new Place()
    onTestFinished(() => place[Symbol.asyncDispose]())
    const [one, two, three] = [1, 2, 3].map((at) => new Machine(place, at)) as Three
    onTestFinished(async () => {
      await Promise.all([one, two, three].map((machine) => machine.end('SIGKILL')))
    })
    await one.run('init', '--name', 'garden')
    one.up()
    await one.untilState(({ isLeader }) => isLeader)
    for (const machine of [two, three]) {
      const token = await one.run('token', 'create')
      await machine.run('join', '--token-file', place.put('token', token))
      machine.up()
    }
    for (const each of [one, two, three]) await each.untilState(({ voters }) => voters === 3)
    await one.put('early', '1')
    const backup = place.path('backup')
    await two.run('kv', 'backup', backup)
    await one.put('late', '2')
    // An acknowledged write is on two of the three voters, and the survivor must be one of them.
    const isHere = async () => (await two.keys('--stale')) === 'early = 1\nlate = 2\n'
    await vi.waitUntil(isHere, PATIENCE)
    const [first = ''] = readdirSync(`${two.folder}/raft`)
    expect(generationOf(first)).toBe(0)

    // One of the lost machines also loses its disk. The other will come back unchanged.
    await Promise.all([one.end('SIGKILL'), three.end('SIGKILL')])
    rmSync(`${three.folder}/raft`, { recursive: true })
    await two.untilState(({ leader }) => leader === undefined)
    await two.end('SIGTERM')

    const fromDisk = await two.restore('--from-disk')
    expect(generationOf(fromDisk.group)).toBeGreaterThan(0)
    two.up()
    await two.untilState(({ isLeader, group }) => isLeader && group === fromDisk.group)
    expect(await two.keys()).toBe('early = 1\nlate = 2\n')
    expect(await two.members()).toEqual([expect.objectContaining({ role: 'leader' })])
    const revision = await two.put('on-disk', '3')
    await two.end('SIGTERM')

    const fromFile = await two.restore(backup)
    expect(generationOf(fromFile.group)).toBeGreaterThan(generationOf(fromDisk.group))
    two.up()
    await two.untilState(({ isLeader, group }) => isLeader && group === fromFile.group)
    expect(await two.keys()).toBe('early = 1\n')
    expect(await two.put('again', '4')).toBeGreaterThan(revision)

    for (const machine of [one, three]) machine.up()
    for (const machine of [one, three]) {
      await machine.untilState(({ group, phase }) => group === fromFile.group && phase === 'member')
      expect(await machine.keys()).toBe('again = 4\nearly = 1\n')
    }
    await two.untilState(({ voters }) => voters === 3)
    await three.put('all', '5')
    expect(await one.keys()).toBe('again = 4\nall = 5\nearly = 1\n')
    // The logs of earlier generations are kept.
    expect(readdirSync(`${one.folder}/raft`).toSorted()).toEqual([first, fromFile.group])
    expect(readdirSync(`${two.folder}/raft`).toSorted()).toEqual(
      [first, fromDisk.group, fromFile.group].toSorted(),
    )
  },
  TEST_MS_MAX,
)
