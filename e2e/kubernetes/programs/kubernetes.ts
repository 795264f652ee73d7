/**
 * usage: kubernetes.ts BUNDLE FOLDER [SERVICES], as the first process of a PID namespace
 *
 * Tests a cluster of three machines, of which one loses power and returns. The long form also cuts
 * a machine off, reboots one within its lease, and runs a VM. It prints its steps and their
 * durations, and fails if a guarantee is violated.
 */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { admitAndRevoke, exposeApi } from '../kubernetes-access.ts'
import { Cluster, NODE_NAME } from '../kubernetes-cluster.ts'
import { IMAGE } from '../kubernetes-images.ts'
import type { KubernetesMachine } from '../kubernetes-machine.ts'
import * as uses from '../kubernetes-uses.ts'

const [bundle = '', folder = '', services = '10'] = process.argv.slice(2)
process.argv[1] = bundle
const cluster = await Cluster.create(folder, AbortSignal.timeout(840_000))
const [one, two, three] = cluster.machines
const kubectl = cluster.kubectl.bind(cluster)
const until = cluster.until.bind(cluster)

/** Each pod appends its heartbeats to a file in this directory, which is outside all machines. */
const WITNESS = join(folder, 'witness')
const NOW = 'now=$NODE-$(cut -d" " -f1 /proc/uptime)'
const WORK = {
  /** This pod records a file's name once the file is durable. */
  keeper: `${NOW}; echo $now >/data/$now && sync /data/$now /data && echo $now >>/witness/keeper`,
  /** This pod has no volume, so no volume lease prevents two instances from running at once. */
  plain: `${NOW}; echo $now >>/witness/plain`,
}
type Witnessed = keyof typeof WORK

/** Builds a StatefulSet of one pod, which prefers machine `one`, then `two`. */
function statefulSet(name: Witnessed): object {
  const like = (machine: string, weight: number) => {
    const is = { key: 'kubernetes.io/hostname', operator: 'In', values: [machine] }
    return { weight, preference: { matchExpressions: [is] } }
  }
  const liked = [like('one', 100), like('two', 50)]
  const volumes = name === 'keeper' ? ['data'] : []
  const container = {
    name,
    image: IMAGE,
    command: ['sh', '-c', `while :; do ${WORK[name]}; sleep 0.2; done`],
    env: [NODE_NAME],
    volumeMounts: ['witness', ...volumes].map((name) => ({ name, mountPath: `/${name}` })),
  }
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } }
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: {
      selector: { matchLabels: { name } },
      volumeClaimTemplates: volumes.map((name) => ({ metadata: { name }, spec: claim })),
      template: {
        metadata: { labels: { name } },
        spec: {
          terminationGracePeriodSeconds: 1,
          affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: liked } },
          volumes: [{ name: 'witness', hostPath: { path: WITNESS, type: 'DirectoryOrCreate' } }],
          containers: [container],
        },
      },
    },
  }
}

function signsOf(name: Witnessed): string[] {
  const path = join(WITNESS, name)
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : []
}

/** Returns the machines on which a pod has run, in order. Concurrent instances would alternate. */
function homesOf(name: Witnessed): string {
  const homes = signsOf(name).map((sign) => sign.split('-')[0])
  return homes.filter((home, index) => home !== homes[index - 1]).join(' ')
}

async function waitForHomes(homes: string, since?: number): Promise<void> {
  const wait = (name: Witnessed, what: string) =>
    until(what, () => assert.equal(homesOf(name), homes), since)
  const home = homes.split(' ').at(-1)
  await Promise.all([
    wait('plain', `a pod runs on ${home}`),
    wait('keeper', `a pod with a volume runs on ${home}`),
  ])
  await checkFiles()
}

async function checkFiles(): Promise<void> {
  const noted = signsOf('keeper')
  const files = await until('', () => kubectl('exec keeper-0 -- sh -c', 'cat /data/*-*'))
  const there = new Set(files.split('\n'))
  assert.deepEqual(
    noted.filter((file) => !there.has(file)),
    [],
  )
  cluster.say(`none of its ${noted.length} files is missing`)
}

async function restartDaemon(machine: KubernetesMachine): Promise<void> {
  const since = performance.now()
  await machine.node.stopDaemon()
  machine.node.up()
  await until(`the daemon of ${machine.name} has restarted`, () => cluster.mustRun(machine), since)
}

const taintsOf = ({ name }: KubernetesMachine): Promise<string> =>
  kubectl(`get node ${name} -o jsonpath={.spec.taints[*].value}`)

/** Cuts the power of machine `one`. It returns after it is fenced, while its pods are moving. */
async function losePower(): Promise<void> {
  await kubectl('cordon one') // otherwise its pods would wait for it
  cluster.typedOn = two
  const since = performance.now()
  await one.losePower()
  cluster.say('one, with the first control plane, has lost its power')
  await until('the API takes writes through two', () => kubectl('create configmap after'), since)
  await until('one is fenced', async () => assert.match(await taintsOf(one), /fenced/), since)
  await one.boot()
  one.node.up()
  await waitForHomes('one two', since)
  await until('one is back', () => cluster.mustRun(one), since)
  await kubectl('uncordon one')
  await until(
    'and takes pods',
    async () => {
      assert.equal(await kubectl('get node one -o jsonpath={.spec.taints}'), '')
    },
    since,
  )
}

async function cutOff(): Promise<void> {
  cluster.typedOn = one
  const since = performance.now()
  await two.node.setConnected(false)
  cluster.say('two is cut off')
  await waitForHomes('one two one', since)
  const { state, programs } = await cluster.status(two)
  assert.deepEqual({ state, programs }, { state: 'fenced', programs: [] })
  await two.node.setConnected(true)
  await until('two is connected again, and back', () => cluster.mustRun(two))
  for (const name of ['plain', 'keeper'] as const) assert.equal(homesOf(name), 'one two one')
  cluster.say('no pod of two has run beside its successor')
}

/** Reboots machine `one` before its lease expires. Its pods restart there or on another machine. */
async function returnAtOnce(): Promise<void> {
  cluster.typedOn = two
  const since = performance.now()
  await one.losePower()
  const { length } = signsOf('keeper')
  await one.boot()
  one.node.up()
  await until(
    'one has lost its power again, and is back at once',
    () => cluster.mustRun(one),
    since,
  )
  await until('the pod with a volume lives', () => assert(signsOf('keeper').length > length), since)
  await checkFiles()
  assert.match(homesOf('keeper'), /^one two one(?: two| three)?$/)
}

/** Only a mount that begins after the claim has this condition grows the file system. */
async function growClaim(): Promise<void> {
  const larger = { spec: { resources: { requests: { storage: '128Mi' } } } }
  await kubectl('patch pvc/data-keeper-0 --patch', JSON.stringify(larger))
  await until('a larger claim waits for its next mount', async () => {
    const types = await kubectl('get pvc/data-keeper-0 -o jsonpath={.status.conditions[*].type}')
    assert.match(types, /FileSystemResizePending/)
  })
}

async function dropVolume(): Promise<void> {
  await until('the volume has grown with its claim', async () => {
    const df = await kubectl('exec keeper-0 -- stat -fc', '%b %S', '/data')
    const [blocks = 0, bytes = 0] = df.split(' ').map(Number)
    assert(blocks * bytes > 2 ** 26, df)
  })
  await kubectl('delete statefulset/keeper pvc/data-keeper-0 --wait=false')
  await until('and is gone with it', async () =>
    assert.deepEqual((await one.node.command('volume.list', {})).volumes, []),
  )
}

mkdirSync(join(folder, 'no-config'), { recursive: true })
writeFileSync(join(folder, 'no-config/config.yaml'), 'taskThreads: 1')
await cluster.runAndExit(async () => {
  await cluster.apply(uses.WEB, statefulSet('keeper'), statefulSet('plain'))
  await uses.applyExamples(cluster)
  await uses.keepSecret(cluster)
  await waitForHomes('one')
  await uses.reachPods(cluster)
  await uses.submitTask(cluster)
  await uses.applyPolicy(cluster)
  await uses.useServices(cluster, Number(services))
  if (IS_LONG_FORM) await uses.useVm(cluster)
  await restartDaemon(three)
  await exposeApi(cluster)
  await uses.checkPolicy(cluster)
  await growClaim()
  await losePower()
  if (IS_LONG_FORM) {
    await cutOff()
    await returnAtOnce()
  }
  const onThree = 'get pods --field-selector spec.nodeName=three -o jsonpath={..restartCount}'
  assert.equal(await kubectl(onThree), '0', 'the pod of three has outlived all this')
  await admitAndRevoke(cluster)
  await dropVolume()
  await uses.disable(cluster)
})
