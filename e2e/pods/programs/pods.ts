/**
 * usage: pods.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Tests pod networking and a volume on a full node and two other nodes behind separate routers.
 * Those two get no channel to each other, so the full node must forward their packets as a hub.
 */
import assert from 'node:assert/strict'
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { access, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { PodNetworkStatus } from '@mycelium/cni'
import { askCommand } from '@mycelium/component'
import { DRIVER, type PersistentVolume } from '@mycelium/csi'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { Kubelet } from '../kubelet-kit.ts'
import type { Write } from './pods-component.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(200_000)
const MIB = 2 ** 20
const FABRIC_PORT = 7_946
const say = (what: string): void => console.log(`${Math.round(performance.now())} ms: ${what}`)

execFileSync('mount', ['-t', 'tmpfs', 'none', '/run']) // mounts keep their files there
mkdirSync(join(folder, 'no-config'))
const components = [join(import.meta.dirname, 'pods-component.ts')]
writeFileSync(join(folder, 'no-config/config.yaml'), JSON.stringify({ components, vms: false }))

const { places } = await createWire(8, signal)
const [open, router, home, farRouter, farHome, ...pods] = places
assert(open && router && home && farRouter && farHome?.signalAll, 'there are no network namespaces')
type Place = (typeof places)[number]
const sandboxOf = ({ prefix }: Place): string => prefix[1]?.replace('--net=', '') ?? ''
const wordsAt = (place: Place, ...words: string[]): string[] => [
  `--net=${sandboxOf(place)}`,
  ...words,
]
function runAt(place: Place, ...lines: string[]): void {
  for (const line of lines) execFileSync('nsenter', wordsAt(place, ...line.split(' ')))
}
for (const place of [home, farHome, ...pods]) runAt(place, 'ip link del eth0')

function placeBehind(router: Place, home: Place, net: string): Place {
  runAt(
    router,
    `ip link add lan up type veth peer name eth0 netns ${sandboxOf(home)}`,
    `ip addr add ${net}.1/24 dev lan`,
    'sysctl -w net.ipv4.ip_forward=1',
    'nft add table nat',
    'nft add chain nat out { type nat hook postrouting priority 100 ; masquerade ; }',
  )
  runAt(
    home,
    `ip addr add ${net}.2/24 dev eth0`,
    'ip link set eth0 up',
    `ip route add default via ${net}.1`,
  )
  return { ...home, address: `${net}.2`, listen: `/ip4/${net}.2/tcp/${FABRIC_PORT}` }
}

const args = ['--listen', open.other?.listen ?? '']
const [near, far] = [
  placeBehind(router, home, '192.168.0'),
  placeBehind(farRouter, farHome, '192.168.1'),
]
// Members behind routers can meet at ann's port for links. The far router therefore lets out only
// the connections of the fabric, and ann opens the channel to that machine instead.
runAt(
  farRouter,
  'nft add chain nat pass { type filter hook forward priority 0 ; }',
  `nft add rule nat pass iifname lan ct state new tcp dport != ${FABRIC_PORT} drop`,
)
runAt(open, `ip route add 192.168.1.0/24 via ${farRouter.address}`)
const ann = new DrillNode({ name: 'ann', place: open, folder, signal, args })
/** The volume's only replica must lie on ann, because the test kills the daemon of bob. */
const withoutReplicas = (place: Place): Place => ({
  ...place,
  prefix: [...place.prefix, 'env', 'MYCELIUM_VOLUME_COPIES=false'],
})
const bob = new DrillNode({ name: 'bob', place: withoutReplicas(near), folder, signal })
const cat = new DrillNode({ name: 'cat', place: withoutReplicas(far), folder, signal })
const nodes = [ann, bob, cat]
const formation = new Formation({ signal, progress: say }, { nodes, slack: 1 })
const [atAnn, atBob] = ['ann', 'bob'].map(
  (name) => new Kubelet(join(folder, name, 'kubelet'), 'pvc-1'),
)
assert(atAnn && atBob)

async function ask<Result>({ socket }: DrillNode, verb: string, given?: unknown): Promise<Result> {
  const answer = await askCommand(socket, 'pods.do', { verb, given }, { signal, silenceMs: 60_000 })
  return (answer as { result: Result }).result
}

/** Retries `work` until it resolves. */
const until = (what: string, work: () => Promise<unknown>): Promise<number> =>
  formation.wait(() => work().then(() => undefined, String), what)

/** Asserts that ann has a channel to both other machines, and that they have no other. */
async function assertStar(): Promise<void> {
  for (const node of nodes) {
    const { network } = await ask<{ network: PodNetworkStatus }>(node, 'status')
    const reached = network.machines.filter(({ isReached }) => isReached).map((one) => one.node)
    const expected = node === ann ? [bob.id, cat.id] : [ann.id]
    assert.deepEqual(new Set(reached), new Set(expected), JSON.stringify(network))
  }
}

const SERVER =
  "net.createServer((it) => it.end(it.remoteAddress)).listen(80, '0.0.0.0', () => console.log())"
async function addPod(node: DrillNode, place: Place): Promise<void> {
  const env = {
    CNI_COMMAND: 'ADD',
    CNI_CONTAINERID: 'pod',
    CNI_IFNAME: 'eth0',
    CNI_NETNS: sandboxOf(place),
  }
  execFileSync(join(folder, node.name, 'bin/mycelium'), { env, input: '{"cniVersion":"1.0.0"}' })
  await once(spawn('nsenter', wordsAt(place, process.execPath, '-e', SERVER)).stdout, 'data')
}

/** Returns the source address that a server at `address` sees for a connection from `place`. */
async function seenAt(place: Place, address: string): Promise<string> {
  const words = wordsAt(place, 'bash', '-c', 'cat < "/dev/tcp/$0/80"', address)
  return (await promisify(execFile)('nsenter', words, { signal })).stdout
}

async function joinPods(): Promise<() => Promise<void>> {
  const machines = nodes.map(({ id, address }, index) => ({
    node: id,
    podRange: `10.42.${index}.0/24`,
    addresses: [address],
    isHub: id === ann.id,
  }))
  const [first, second, third] = pods
  assert(open && first && second && third)
  for (const [node, pod] of [
    [ann, first],
    [bob, second],
    [cat, third],
  ] as const) {
    await until('the daemon', () =>
      ask(node, 'cluster', { machines, policies: [], pods: [], namespaces: [] }),
    )
    await addPod(node, pod)
  }
  return async () => {
    await until('the links of pods', assertStar)
    assert.equal(await seenAt(first, '10.42.1.2'), '10.42.0.2')
    assert.equal(await seenAt(second, '10.42.0.2'), '10.42.1.2')
    assert.equal(await seenAt(open, '10.42.1.2'), '10.42.0.1')
    assert.equal(await seenAt(second, '10.42.2.2'), '10.42.1.2')
    assert.equal(await seenAt(third, '10.42.1.2'), '10.42.2.2')
    await until('the absence of a direct channel', assertStar)
  }
}

/** Gives the provisioner a claim and a volume, and waits for `count` writes. */
async function provision(
  claim: object | undefined,
  volume: object | undefined,
  count: number,
): Promise<Write[]> {
  const [claims, volumes] = [claim, volume].map((one) => (one ? [one] : []))
  return await writesFor({ claims, volumes }, count)
}

/** Gives the provisioner these objects, and waits for `count` writes other than Events. */
async function writesFor(objects: object, count: number): Promise<Write[]> {
  const classes = [
    {
      metadata: { name: 'safe' },
      provisioner: DRIVER,
      parameters: { copies: '1', encrypt: 'true' },
    },
  ]
  const none = { claims: [], volumes: [] }
  await ask(ann, 'objects', { machines: [ann.id, bob.id], classes, ...none, ...objects })
  const writes: Write[] = []
  await until('the provisioner', async () => {
    writes.push(
      ...(await ask<Write[]>(ann, 'writes')).filter(
        (one) => !one.path.endsWith('events') || say(JSON.stringify(one)),
      ),
    )
    assert.equal(writes.length, count)
  })
  return writes
}

const claimOf = (storage: string, volumeName?: string): object => ({
  metadata: {
    name: 'data',
    namespace: 'shop',
    uid: '1',
    annotations: { 'volume.kubernetes.io/storage-provisioner': DRIVER },
  },
  spec: { storageClassName: 'safe', volumeName, resources: { requests: { storage } } },
  status: { phase: volumeName ? 'Bound' : 'Pending' },
})

const append = (kubelet: Kubelet, text: string): Promise<void> =>
  writeFile(`${kubelet.of('db')}/log`, text, { flag: 'a', flush: true })
const read = (kubelet: Kubelet, pod = 'db'): Promise<string> =>
  readFile(`${kubelet.of(pod)}/log`, 'utf8')

/** Returns the log in a new volume that is a copy of `dataSource`, and deletes that volume. */
async function readCopy(
  uid: string,
  dataSource: object,
  objects: { claims: object[]; volumes: object[] },
): Promise<string> {
  const annotations = { 'volume.kubernetes.io/storage-provisioner': DRIVER }
  const claim = {
    metadata: { name: 'copy', namespace: 'shop', uid, annotations },
    spec: { storageClassName: 'safe', resources: { requests: { storage: '64Mi' } }, dataSource },
  }
  await writesFor({ ...objects, claims: [...objects.claims, claim] }, 1)
  const kubelet = new Kubelet(join(folder, 'ann/kubelet'), `pvc-${uid}`)
  await kubelet.register()
  await kubelet.stage()
  await kubelet.publish('copy')
  const log = await read(kubelet, 'copy')
  await kubelet.unpublish('copy')
  await kubelet.unstage()
  await ann.command('volume.delete', { name: `pvc-${uid}` })
  return log
}

/** Acts as the snapshot controller, for the volume that is in use at `kubelet`. */
async function copyVolume(kubelet: Kubelet, volume: PersistentVolume): Promise<void> {
  const [group, name] = ['snapshot.storage.kubernetes.io', 'snapcontent-5']
  const metadata = { name, finalizers: [`${group}/volumesnapshotcontent-bound-protection`] }
  const source = { volumeHandle: 'pvc-1' }
  const spec = { driver: DRIVER, deletionPolicy: 'Delete', source, volumeSnapshotRef: { uid: '5' } }
  const [ready] = await writesFor({ snapshotContents: [{ metadata, spec }] }, 1)
  const imported = { metadata, spec: { ...spec, source: { snapshotHandle: `pvc-1@${name}` } } }
  assert.deepEqual(await writesFor({ snapshotContents: [imported] }, 1), [ready])
  await append(kubelet, ' four')
  const status = { boundVolumeSnapshotContentName: name }
  const objects = {
    claims: [claimOf('16Mi', 'pvc-1')],
    volumes: [volume],
    snapshots: [{ metadata: { name: 'monday', namespace: 'shop', uid: '5' }, status }],
    snapshotContents: [{ metadata, spec, ...ready?.body }],
  }
  const snapshot = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'monday' }
  assert.equal(await readCopy('2', snapshot, objects), 'one two three')
  const claim = { kind: 'PersistentVolumeClaim', name: 'data' }
  assert.equal(await readCopy('3', claim, objects), 'one two three four')
  await ask(ann, 'objects', { machines: [], classes: [], claims: [], volumes: [released(volume)] })
  await until('the refusal', async () =>
    assert.match(JSON.stringify(await ask(ann, 'writes')), /stays until its snapshot/),
  )
  const annotations = { [`${group}/volumesnapshot-being-deleted`]: 'yes' }
  const deleted = { ...metadata, annotations, deletionTimestamp: 'now' }
  await writesFor({ snapshotContents: [{ metadata: deleted, spec }] }, 1)
}

const released = (volume: PersistentVolume): object => ({
  ...volume,
  status: { phase: 'Released' },
})

async function useVolume(
  atAnn: Kubelet,
  atBob: Kubelet,
  checkPods: () => Promise<void>,
): Promise<void> {
  const [made] = await provision(claimOf('16Mi'), undefined, 1)
  const volume = made?.body as PersistentVolume
  const { allow, isEncrypted } = await ann.command('volume.show', { name: 'pvc-1' })
  assert.deepEqual({ allow, isEncrypted }, { allow: [bob.id], isEncrypted: true })
  for (const kubelet of [atAnn, atBob])
    assert.equal(await kubelet.register(), `CSIPlugin ${DRIVER} worker`)
  assert.deepEqual((await ask<{ plugin: object }>(bob, 'status')).plugin, {})
  await assert.rejects(atAnn.stage({ id: '../pvc-1' }), /^Error: 3: no volume can be named/)
  await assert.rejects(atAnn.stage({ mode: 5 }), /^Error: 3: .*one machine at a time/)
  await assert.rejects(atAnn.stage({ id: 'none' }), /^Error: 5: /)
  say('a claim has a volume')

  await Promise.all([atBob.stage(), atBob.stage()])
  await Promise.all([atBob.publish('db'), atBob.publish('db'), atBob.publish('reader', true)])
  assert.equal(
    readFileSync('/proc/mounts', 'utf8').match(/pods\/db ext4 rw,nosuid,nodev,noatime/g)?.length,
    1,
  )
  await append(atBob, 'one')
  assert.equal(await read(atBob, 'reader'), 'one')
  await assert.rejects(writeFile(`${atBob.of('reader')}/log`, ''), /EROFS/)
  await assert.rejects(
    atAnn.stage(),
    new RegExp(`^Error: 9: volume pvc-1 is in use on ${bob.id}.$`),
  )
  say('one machine has it, and the other does not get it')

  await bob.stopDaemon()
  const writing = append(atBob, ' two')
  bob.up()
  await Promise.all([writing, checkPods()])
  await atBob.stage()
  await atBob.unpublish('reader')
  assert(!existsSync(atBob.of('reader')))
  say('mount and pods have outlived their daemon')

  await provision(claimOf('64Mi', 'pvc-1'), volume, 2)
  await assert.rejects(atBob.expand(64 * MIB), /^Error: 9: .*starts anew/)
  await bob.killDaemon()
  await atAnn.stage()
  await Promise.all([atAnn.publish('db'), atAnn.expand(64 * MIB)])
  assert((await atAnn.totalBytes('db')) > 48 * MIB)
  await append(atAnn, ' three')
  say('the other has taken it from a dead daemon, and has grown it')

  bob.up()
  await assert.rejects(append(atBob, ' stale'), /EIO|EROFS/)
  await checkPods()
  for (let times = 0; times < 2; times++) await atAnn.unpublish('db').then(() => atAnn.unstage())
  await atBob.publish('db')
  assert.equal(await read(atBob), 'one two three')
  say('the mount that was left behind has written nothing, and is made anew')

  await copyVolume(atBob, volume)
  say('it has been copied from a snapshot, and cloned')

  await atBob.unpublish('db')
  await atBob.unstage()
  const staging = atBob.stage()
  await until('the staging', () => access(join(folder, 'bob/components/csi/pvc-1')))
  await Promise.all([ask(bob, 'release'), staging.catch(() => {})])
  await assert.rejects(atAnn.stage({ flags: ['no-such-option'] }), /^Error: 14: mount/)
  assert.doesNotMatch(readFileSync('/proc/mounts', 'utf8'), /kubelet|mycelium-mounts/)
  await provision(undefined, released(volume), 2)
  assert.deepEqual(await ann.command('volume.list', {}), { volumes: [] })
  say('it is gone with its claim')
}

try {
  await formation.gather([bob, cat])
  const checkPods = await joinPods()
  await checkPods()
  say('pods reach each other through routers and the hub')
  for (const path of [open, open.other]) {
    await path?.setHeard?.(false)
    await checkPods()
    await path?.setHeard?.(true)
  }
  say('and over either of two paths')
  // Volumes need a route to the node that holds them. Only pods open their channel from either end.
  runAt(open, `ip route add 192.168.0.0/24 via ${router.address}`)
  await useVolume(atAnn, atBob, checkPods)
} finally {
  // Loop devices are the machine's, and would outlive this namespace.
  for (const [name, volume] of [
    [ann.name, 'pvc-1'],
    [bob.name, 'pvc-1'],
    [ann.name, 'pvc-2'],
    [ann.name, 'pvc-3'],
  ] as const) {
    const words = ['volume', 'unmount', volume, '--force', '--data-dir', join(folder, name)]
    spawnSync(process.execPath, [bundle, ...words], { timeout: 30_000 })
  }
  await Promise.all(nodes.map((node) => node.stopDaemon()))
}
process.exit()
