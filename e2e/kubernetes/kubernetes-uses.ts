/** Test steps for the normal use of a Kubernetes cluster, without failures. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { primaryFolder } from '@mycelium/spores/component'
import { ECHO } from '../../packages/tasks/test/kit/wasm.ts'
import { type Cluster, NODE_NAME } from './kubernetes-cluster.ts'
import { IMAGE } from './kubernetes-images.ts'

const OF_WEB = { 'mycelium.network/service': 'web' }
const SERVE = 'echo $NODE >/index.html; echo well >/health; exec httpd -f -p 8080 -h /'
const WEB_PODS = [0, 1, 2].map((index) => `web-all-${index}.web-all:8080`)

/** A service with one pod on each machine, which responds with that machine's name. */
export const WEB = {
  apiVersion: 'mycelium.network/v1',
  kind: 'EndomyceteService',
  metadata: { name: 'web' },
  spec: {
    image: IMAGE,
    serviceSpore: { enabled: true, discoveryPorts: [8080], healthEndpoint: '/health' },
    deployments: [
      {
        name: 'all',
        replicas: 3,
        placement: 'one-per-node',
        template: { spec: { containers: [{ command: ['sh', '-c', SERVE], env: [NODE_NAME] }] } },
      },
    ],
  },
}

/** Returns the response that a pod gets from each host, or `none` if there is none. */
async function fetch(cluster: Cluster, pod: string, hosts: readonly string[]): Promise<string[]> {
  const script = 'for at in "$@"; do timeout 2 wget -qO- http://$at/ || echo none; done'
  const said = await cluster.kubectl(`exec ${pod} -- sh -c`, script, 'sh', ...hosts)
  return said.trim().split('\n')
}

export async function applyExamples(cluster: Cluster): Promise<void> {
  const at = (path: string) => `--filename=${fileURLToPath(new URL(path, import.meta.url))}`
  const vms = ['game-server-vm', 'legacy-app-vm'].map(
    (vm) => `components/vms/test/vectors/${vm}.yaml`,
  )
  const files = ['packages/kubernetes/test/vectors', ...vms].map((path) => at(`../../${path}`))
  // A quota of zero keeps the examples' pods from pulling images from a registry.
  await cluster.kubectl('create namespace examples')
  await cluster.kubectl('create quota none --hard=pods=0 -n examples')
  await cluster.kubectl('apply -n examples', ...files)
  await cluster.until('the examples are accepted, and say what they lack', async () => {
    const reasons = await cluster.kubectl('get mycelium -n examples -o', 'jsonpath={..reason}')
    assert.equal(reasons.split(' ').sort().join(' '), 'NoImage NoImage Unschedulable Unschedulable')
  })
  await cluster.kubectl('delete --wait=false -n examples', ...files)
}

export async function keepSecret(cluster: Cluster): Promise<void> {
  await cluster.kubectl('create secret generic hidden --from-literal=word=unheard-of')
  await cluster.kubectl('create configmap shown --from-literal=word=common-talk')
  const state = primaryFolder(join(cluster.folder, 'three'))
  const holds = (word: string): boolean => spawnSync('grep', ['-rq', word, state]).status === 0
  await cluster.until('', () => assert(holds('common-talk')))
  assert(!holds('unheard-of'), 'a keeper of the state can read a secret')
}

export async function reachPods(cluster: Cluster): Promise<void> {
  const isReady = () => cluster.kubectl('wait --for=condition=Ready endomycete/web')
  await cluster.until('an endomycete is ready', isReady)
  await cluster.until('a pod reaches those of all machines, and the API, by name', async () => {
    assert.deepEqual((await fetch(cluster, 'plain-0', WEB_PODS)).sort(), ['one', 'three', 'two'])
    await cluster.kubectl('exec plain-0 -- timeout 2 nc kubernetes 443 -e true')
  })
}

/** Has the pod `plain-0` run a task, which it may only while its namespace has a grant. */
export async function submitTask(cluster: Cluster): Promise<void> {
  const [host, hash] = ['mycelium-tasks.internal', createHash('sha256').update(ECHO).digest('hex')]
  const head = `POST /v1/blobs HTTP/1.0\r\nContent-Length: ${ECHO.length}\r\n\r\n`
  // BusyBox's wget sends only text.
  const script = `nc ${host} 80 -e sh -c 'echo $0 | base64 -d; cat >&3' "$0" 3>&1`
  const request = Buffer.concat([Buffer.from(head), ECHO]).toString('base64')
  const untilUploadSays = (what: string, pattern: RegExp) =>
    cluster.until(what, async () =>
      assert.match(await cluster.kubectl('exec plain-0 -- sh -c', script, request), pattern),
    )
  await untilUploadSays('a pod without a grant is refused', / 403 .*task grant pods\/default/s)
  await cluster.typedOn.node.type(['task', 'grant', 'pods/default'])
  await untilUploadSays('a pod with a grant sends a module', new RegExp(hash))
  const run = `exec plain-0 -- wget -qO- --post-data hello http://${host}/v1/run/${hash}`
  assert.equal(await cluster.kubectl(run), 'hello')
}

/** Applies a network policy under which only the pod `plain-0` reaches the pods of `web`. */
export async function applyPolicy(cluster: Cluster): Promise<void> {
  const ingress = [{ from: [{ podSelector: { matchLabels: { name: 'plain' } } }] }]
  await cluster.apply({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'web' },
    spec: { podSelector: { matchLabels: OF_WEB }, ingress },
  })
}

export async function checkPolicy(cluster: Cluster): Promise<void> {
  await cluster.until('a policy lets one pod through, and no other', async () => {
    const from = async (pod: string) =>
      (await Promise.all(WEB_PODS.map((host) => fetch(cluster, pod, [host])))).flat().sort()
    assert.deepEqual(await from('plain-0'), ['one', 'three', 'two'])
    assert.deepEqual(await from('keeper-0'), ['none', 'none', 'none'])
  })
}

/** `kubectl` creates one object after the other, and each command has a time limit. */
const SERVICES_PER_COMMAND = 250

/** Creates `count` services, and checks that each leads to the three pods of `web`. */
export async function useServices(cluster: Cluster, count: number): Promise<void> {
  const { node: outsider } = cluster.outsider
  const names = Array.from({ length: count }, (_, index) => `service-${index}`)
  const spec = { selector: OF_WEB, ports: [{ port: 80, targetPort: 8080 }] }
  const labels = { 'mycelium.network/service-spore': 'true' }
  const services = names.map((name) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, labels },
    spec,
  }))
  const began = performance.now()
  for (let at = 0; at < count; at += SERVICES_PER_COMMAND)
    await cluster.apply(...services.slice(at, at + SERVICES_PER_COMMAND))
  await cluster.until(`${count} services are made`, () => {}, began)
  const since = performance.now()
  const open = (name: string) =>
    outsider.command('endpoint.open', { service: `k8s.${name}.default`, listen: '127.0.0.1:0' })
  const unfound = new Set(names)
  const areFound = async (): Promise<void> => {
    for (const name of unfound) {
      const { id, instances } = await open(name)
      await outsider.command('endpoint.close', { id })
      assert.equal(instances, 3, name)
      unfound.delete(name)
    }
  }
  await cluster.until('a member without Kubernetes finds three spores of each', areFound, since)
  const areUsed = async () => assert(!(await fetch(cluster, 'plain-0', names)).includes('none'))
  await cluster.until('a pod has used each by its name', areUsed, since)
  const { address } = await open(names.at(-1) ?? '')
  const ask = () => cluster.outsider.run(['busybox', 'wget', '-qO-', `http://${address}/`])
  const seen = new Set<string>()
  await cluster.until('that member reaches the pods of all machines', async () =>
    assert.equal(seen.add(await ask()).size, 3),
  )
  const looks = await Promise.all(cluster.machines.map(({ node }) => node.look()))
  const mebibytes = looks.map((status) => Math.round((status?.rssBytes ?? 0) / 2 ** 20))
  cluster.say(`the daemons take ${mebibytes.join(', ')} MiB`)
}

export async function useVm(cluster: Cluster): Promise<void> {
  const vmSpec = { memorySize: '128Mi', osConfig: { type: 'redis' } }
  const spec = { vmSpec, backupStrategy: { nodeCount: 0 } }
  const [apiVersion, metadata] = ['mycelium.network/v1', { name: 'cache' }]
  await cluster.apply({ apiVersion, kind: 'EndophyteVM', metadata, spec })
  const isReady = () => cluster.kubectl('wait --for=condition=Ready endophyte/cache')
  await cluster.until('the VM of an EndophyteVM runs', isReady)
  const states = async () =>
    (await cluster.outsider.node.command('vm.list', {})).vms.map(({ state }) => state)
  assert.deepEqual(await states(), ['running'])
  await cluster.kubectl('delete endophyte/cache --timeout=100s')
  assert.deepEqual(await states(), [])
  cluster.say('it is gone with its object')
}

export async function disable(cluster: Cluster): Promise<void> {
  const [one, two, three] = cluster.machines
  await assert.rejects(one.node.type(['kubernetes', 'disable', '--erase']), /only the last machine/)
  await assert.rejects(three.node.command('leave', {}), /the machine three of Kubernetes/)
  await three.node.type(['kubernetes', 'disable'])
  await cluster.until('a disabled machine is no Node', async () =>
    assert.equal(await cluster.kubectl('get nodes -o jsonpath={..metadata.name}'), 'one two'),
  )
  await two.node.type(['kubernetes', 'disable'])
  await one.node.type(['kubernetes', 'disable', '--erase'])
  for (const machine of cluster.machines) {
    const { state, machines, logs } = await cluster.status(machine)
    assert.deepEqual([state, machines, existsSync(logs)], ['disabled', [], false])
    assert.doesNotMatch(await machine.run(['cat', '/proc/mounts']), /kubelet|containerd/)
  }
  cluster.say('the cluster is erased')
}
