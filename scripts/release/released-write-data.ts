/**
 * Has the build of a release write the data directories that `check:data` opens. It runs once for
 * each release: see released/README.md.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { SHOP } from '../../packages/drills/src/drill/project/shop.ts'
import { ARCHIVE_SETTINGS, callEtcd, ETCD_CLIENT, useVolume } from './released-clients.ts'
import { deployShop, exitWith, isolateWithGuests, LAN_RANGE } from './released-guests.ts'
import { DIRECTORY, eventually, type Network, withNetwork } from './released-network.ts'

const USAGE =
  'usage: node --conditions=@mycelium/source scripts/release/released-write-data.ts ' +
  'CHECKOUT ARCHIVE'
const NODES = ['1', '2']

/** Images and the disks of guests are too large, and locks name this machine's boot. */
const EXCLUDED = ['*/images', '*/disks', '*.sock', '*/lock']

async function writeKeys(network: Network): Promise<void> {
  await network.run('1', ['kv', 'put', 'greeting', 'hello'])
  await network.run('1', ['etcd', 'admit', 'app', ETCD_CLIENT])
  const call = async (method: string, body: object): Promise<void> => {
    const response = await callEtcd('1', method, body)
    assert.partialDeepStrictEqual(response, { header: {} })
  }
  await eventually('the etcd API', () => call('kv/range', { key: btoa('/') }))
  await call('kv/put', { key: btoa('/changed'), value: btoa('first') })
  await call('kv/put', { key: btoa('/changed'), value: btoa('second') })
  await call('kv/put', { key: btoa('/deleted'), value: btoa('gone') })
  await call('kv/put', { key: btoa('/changed'), value: btoa('third') })
  await call('kv/deleterange', { key: btoa('/deleted') })
  await call('lease/grant', { ID: '7', TTL: '1000000000' })
  await call('kv/put', { key: btoa('/leased'), value: btoa('held'), lease: '7' })
  await call('kv/compaction', { revision: '3' })
}

/** Node 1 takes the vote and gives it back, so that the witness has records of both. */
async function writeWitness(network: Network): Promise<void> {
  await network.addWitness()
  await network.stop('2', 'SIGKILL')
  await eventually('a write without node 2', () =>
    network.run('1', ['kv', 'put', 'written', 'alone']),
  )
  await network.start('2')
  await network.untilEitherMayFail()
}

async function writeVolumes(network: Network): Promise<void> {
  for (const [name = '', ...options] of [['plain'], ['secret', '--encrypt']]) {
    await network.run('1', ['volume', 'create', name, '--size', '8M', '--copies', '2', ...options])
    await useVolume('1', name, ['write -P 1 0 4k', 'write -P 2 5M 8k', 'flush'])
  }
}

/** To propose what is already open approves it. */
async function writeDecisions(network: Network): Promise<void> {
  for (const node of NODES) await network.run(node, ['propose', 'policy', 'volumes.copies', '2'])
  await eventually('the decision', async () => {
    assert.match(await network.run('1', ['decisions']), /volumes\.copies\W+2/)
  })
}

/** Makes the smallest disk that `image import` accepts. Its guest never has to work. */
function makeBlankSystem(): string {
  const [tree, disk] = [join(DIRECTORY, 'blank'), join(DIRECTORY, 'blank.raw')]
  mkdirSync(join(tree, 'sbin'), { recursive: true })
  writeFileSync(join(tree, 'sbin/init'), '#!/bin/sh\n', { mode: 0o755 })
  execFileSync('mkfs.ext4', ['-q', '-d', tree, disk, '4M'])
  return disk
}

/** These are definitions of versions 2 and 3. The guest of the project has version 4. */
async function writeVms(network: Network): Promise<void> {
  await network.run('1', ['image', 'import', 'blank', makeBlankSystem(), '--format', 'raw'])
  for (const [name = '', ...options] of [
    ['cache', '--image', 'redis'],
    ['on-volume', '--image', 'blank', '--survive', 'disk'],
  ]) {
    await network.run('1', ['vm', 'create', name, '--memory', '128', '--no-network', ...options])
    await network.run('1', ['vm', 'stop', name])
  }
}

async function writeProject(network: Network): Promise<void> {
  await network.run('1', ['house', 'range', LAN_RANGE])
  await deployShop(network, '1', 1)
  await network.run('1', ['stop', SHOP])
}

function pack(archive: string): void {
  execFileSync('tar', [
    ...['--create', '--file', archive, '--use-compress-program', 'gzip -9n', '--sparse'],
    ...['--sort=name', '--numeric-owner', '--directory', DIRECTORY],
    ...EXCLUDED.map((pattern) => `--exclude=${pattern}`),
    ...[...NODES, 'witness', 'etcd-client'],
  ])
}

const [checkout, archive] = process.argv.slice(2)
if (checkout === undefined || archive === undefined) exitWith(2, USAGE)
if (existsSync(archive))
  exitWith(2, `${archive} exists: the data of a release is written only once`)
const program = isolateWithGuests(checkout)
await withNetwork(async (network) => {
  await network.enroll(['1'], program)
  // Node 1 has the keys in its log. Node 2 joins later, and so has them in a snapshot.
  await writeKeys(network)
  await network.enroll(['2'], program)
  await writeWitness(network)
  await writeVolumes(network)
  await writeDecisions(network)
  await writeVms(network)
  await writeProject(network)
  await network.untilEitherMayFail()
  // Both fail at once, so that neither takes the vote of the witness.
  await Promise.all(NODES.map((node) => network.stop(node, 'SIGKILL')))
  pack(resolve(archive))
}, ARCHIVE_SETTINGS)
