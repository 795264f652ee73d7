import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { NodeStatus } from '@mycelium/component'
import { expect, it, onTestFinished, vi } from 'vitest'
import { SLOW_MS } from '../../packages/storage/src/constants.ts'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE, qemuIo, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX })

const run = (machine: Machine, words: string) => must(...words.split(' '), ...machine.at)
const refusal = async (machine: Machine, words: string): Promise<string> =>
  (await mycelium(...words.split(' '), ...machine.at)).stderr
const eventually = <Result>(check: () => Promise<Result>) => vi.waitFor(check, PATIENCE)

async function knownOn(machine: Machine): Promise<string[]> {
  const { secrets } = JSON.parse(await run(machine, 'secrets -o json')) as {
    secrets: { id: string }[]
  }
  return secrets.map(({ id }) => id).sort()
}

async function statusOf(machine: Machine): Promise<NodeStatus> {
  return JSON.parse((await mycelium('status', '-o', 'json', ...machine.at)).stdout) as NodeStatus
}

async function untilFullNodesAre(asked: Machine, machines: readonly Machine[]): Promise<void> {
  await eventually(async () => {
    const full = (await statusOf(asked)).members.filter(({ isAuthority }) => isAuthority)
    expect(full.map(({ node }) => node).sort()).toEqual(machines.map(({ node }) => node).sort())
  })
}

async function untilVotersAre(asked: Machine, machines: readonly Machine[]): Promise<void> {
  await eventually(async () => {
    const { members } = JSON.parse(await run(asked, 'members -o json')) as {
      members: { node: string; role: string }[]
    }
    const voters = members.filter(({ role }) => role !== 'learner').map(({ node }) => node)
    expect(voters.sort()).toEqual(machines.map(({ node }) => node).sort())
  })
}

it('after a theft, names the key in the backups until it is replaced', async () => {
  const [, program = ''] = process.argv
  process.argv[1] = BUNDLE // A daemon starts its backup worker as this program.
  onTestFinished(() => void (process.argv[1] = program))
  await using place = new Place()
  const [ann, bob, cat] = ['ann', 'bob', 'cat'].map((name) => new Machine(place, name)) as [
    Machine,
    Machine,
    Machine,
  ]
  const [first, second] = [place.path('first'), place.path('second')]
  for (const folder of [first, second]) mkdirSync(folder)
  await ann.found()
  await bob.join(ann)
  await run(ann, `backup to ${first}`)
  await run(ann, 'backup run')
  await run(ann, `etcd admit app ${place.path('app')}`)
  await run(ann, 'node set ann --label ssd')
  await ann.ask('volume.create', { name: 'data', sizeBytes: 2 ** 20, encrypt: true })
  await ann.untilHealthyOn('data', [ann, bob])
  await ann.use('data', 'write -P 7 0 4k')
  await bob.stop()
  const revoked = await run(ann, 'revoke bob --reason compromised')
  expect(revoked).toContain('replace-key on ann')
  expect(revoked).toContain('all kv values')
  const former = ann.node
  expect(await knownOn(ann)).toEqual([
    'backup-repository',
    'etcd-ca',
    `node-key/${former}`,
    'volume-key/data',
  ])
  expect(await run(ann, 'secrets')).toMatch(/^node-key\/ann +bob \(revoked\)$/m)
  expect(await refusal(ann, 'secrets accept node-key')).toContain('cannot be accepted')
  await run(ann, `backup to ${second}`)
  await run(ann, 'backup run')
  await run(ann, 'etcd reset --yes')
  await run(ann, 'secrets accept volume-key')
  expect(await refusal(ann, 'node replace-key')).toContain('no other full node')

  await cat.join(ann)
  await ann.untilHealthyOn('data', [ann, cat])
  await eventually(() => run(cat, 'backup run'))
  expect(await knownOn(ann)).toEqual([`node-key/${former}`])
  expect(await refusal(ann, 'node replace-key')).toContain('drain ann, and then')
  expect(await run(ann, 'drain ann --for-good --accept replica')).toContain('node replace-key')
  await eventually(() => run(ann, 'node replace-key'))
  expect(await refusal(ann, 'node replace-key')).toContain('has a new key already')
  await ann.stop()
  await ann.start()

  expect(ann.node).not.toBe(former)
  await untilFullNodesAre(cat, [ann, cat])
  await eventually(async () => expect(await run(cat, 'nodes')).toMatch(/^ann .*ssd/m))
  await eventually(async () => expect(await knownOn(cat)).toEqual([]))
  await ann.untilHealthyOn('data', [ann, cat])
  await eventually(() => ann.use('data', 'read -P 7 0 4k'))
  await eventually(() => run(ann, 'backup run'))
  await run(ann, 'audit verify')
  await eventually(async () => expect((await statusOf(cat)).warnings ?? []).toEqual([]))
})

const imageOf = (machine: Machine, volume: string): string => `${machine.copiesOf(volume)[0]}/image`

it('keeps its replicas, and gets only what was written meanwhile', async () => {
  await using place = new Place()
  const [ann, bob] = [new Machine(place, 'ann'), new Machine(place, 'bob')]
  // The first writes must leave no dirty marks, so their owner has the daemon's usual patience.
  ann.settings = { volumeSlowMs: SLOW_MS }
  await ann.found()
  ann.settings = {}
  await bob.join(ann)
  const volumes = ['unused', 'closed', 'open']
  for (const name of volumes) {
    await ann.ask('volume.create', { name, sizeBytes: 2 ** 24, encrypt: name === 'open' })
    await ann.untilHealthyOn(name, [ann, bob])
    await ann.use(name, 'write -P 7 0 1M')
  }
  await run(ann, 'snapshot take unused before')
  const { uri } = await eventually(() => bob.ask('volume.attach', { name: 'open', ttlMs: 60_000 }))
  await eventually(() => run(ann, 'drain ann'))
  await eventually(() => run(ann, 'node replace-key'))
  const former = ann.node
  const note = place.path('ann/components/node-key/replacement.json')
  const noted = readFileSync(note)
  await ann.stop()
  // A copy, or a comparison of whole replicas, would repair this damage.
  for (const name of volumes) writeFileSync(imageOf(ann, name), 'spoiled', { flag: 'r+' })
  await eventually(() => bob.use('closed', 'write -P 8 8M 4k'))
  await qemuIo(uri, 'write -P 8 8M 4k')

  // The first start ends before the replicas are inherited, because their directory is unusable.
  const obstacle = place.path('ann/components/volumes/lock')
  mkdirSync(obstacle)
  const interrupted = await place.start('ann', { vms: false, nodeName: 'ann' })
  await eventually(async () =>
    expect(JSON.stringify((await statusOf(ann)).warnings)).toContain('is not revoked yet'),
  )
  expect((await statusOf(bob)).members.map(({ node }) => node)).toContain(former)
  await interrupted[Symbol.asyncDispose]()
  rmSync(obstacle, { recursive: true })
  await ann.start()
  await untilFullNodesAre(bob, [ann, bob])
  // A power failure before the last step makes the next start repeat all of them.
  await ann.stop()
  writeFileSync(note, noted)
  await ann.start()

  expect(ann.node).not.toBe(former)
  await eventually(async () => expect(existsSync(note)).toBe(false))
  for (const name of volumes) await ann.untilHealthyOn(name, [ann, bob])
  await bob.ask('volume.detach', { name: 'open' })
  const beginnings = volumes.map((name) =>
    readFileSync(imageOf(ann, name)).toString('latin1', 0, 7),
  )
  expect(beginnings).toEqual(['spoiled', 'spoiled', 'spoiled'])
  for (const name of ['closed', 'open']) {
    // The replicas differ in the spoiled chunk, and nowhere else.
    const { repairedBytes } = await bob.ask('volume.scrub', { name })
    expect({ name, repairedBytes }).toEqual({ name, repairedBytes: 2 ** 16 })
  }
  await eventually(() => ann.use('open', 'read -P 7 0 1M', 'read -P 8 8M 4k'))
  expect(await run(bob, 'snapshot list unused -o json')).toContain(ann.node)
  // The drain has ended with the former id, so another machine can have its turn.
  await eventually(() => run(ann, 'drain bob --plan'))
})

it('revokes a new key that a power failure has lost, and votes with the next', async () => {
  await using place = new Place()
  const [ann, bob] = [new Machine(place, 'ann'), new Machine(place, 'bob')]
  await ann.found()
  await bob.join(ann)
  mkdirSync(place.path('witness'))
  await run(ann, `witness add ${place.path('witness')}`)
  await untilVotersAre(ann, [ann, bob])
  await eventually(() => run(bob, 'drain bob'))
  const files = ['node-key', 'certificate'].map((name) => place.path(`bob/identity/${name}`))
  for (const [at, file] of files.entries()) cpSync(file, place.path(`kept-${at}`))
  await eventually(() => run(bob, 'node replace-key'))
  const { node } = bob
  await bob.stop()
  for (const [at, file] of files.entries()) {
    rmSync(file)
    cpSync(place.path(`kept-${at}`), file)
  }
  await bob.start()
  expect(bob.node).toBe(node)
  await eventually(() => run(bob, 'node replace-key'))
  await bob.stop()
  await bob.start()
  await untilFullNodesAre(ann, [ann, bob])
  await untilVotersAre(ann, [ann, bob])
})

it('tells a light node how to return if the old key had signed its certificate', async () => {
  await using place = new Place()
  const [ann, bob] = [new Machine(place, 'ann'), new Machine(place, 'bob')]
  const rae = new Machine(place, 'rae')
  await ann.found()
  await bob.join(ann)
  await rae.join(ann, '--type', 'light')
  await eventually(() => run(ann, 'drain ann --for-good'))
  await eventually(() => run(ann, 'node replace-key'))
  await ann.stop()
  await ann.start()
  const warningsOfRae = async () => JSON.stringify((await statusOf(rae)).warnings ?? [])
  await eventually(async () => expect(await warningsOfRae()).toMatch(/compromised node.*rejoin/))
  const token = place.put('token', await run(ann, 'token create --type light'))
  await run(rae, `rejoin --token-file ${token}`)
  expect(await warningsOfRae()).not.toContain('compromised')
})
