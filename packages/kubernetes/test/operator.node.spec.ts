/** Tests the operator against a real Kubernetes API server. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { NO_STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { reconcileEndophytes } from '../src/component/endophytes.ts'
import { certify } from '../src/component/secrets.ts'
import { NODE_LABEL, SPORE_LABEL } from '../src/constants.ts'
import type { WithConditions } from '../src/core/conditions.ts'
import { podsOn } from '../src/core/eviction.ts'
import { leasesOf, type Node } from '../src/core/fence.ts'
import { collectionOf, pathOf } from '../src/core/objects.ts'
import { READER_ACCOUNT, READER_OBJECTS } from '../src/core/reader.ts'
import {
  createKubernetesClient,
  DEFINITIONS,
  type KubernetesObject,
  type Resource,
  tendEndomycetes,
} from '../src/index.ts'
import { admissionConfiguration, serveAdmission } from '../src/operator/admission.ts'
import { untilDown, untilReady } from '../src/operator/api-watch.ts'
import { spreadClusterDns } from '../src/operator/cluster-dns.ts'
import { drainMachines } from '../src/operator/draining.ts'
import { checkNameIsFree, fenceMachines } from '../src/operator/fencing.ts'
import { followIfServed } from '../src/operator/follow-if-served.ts'
import { eventually, startApiServer } from './api-server.ts'
import { VmTable } from './vm-table.ts'

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const logger = { log: () => {} }
const SETS = '/apis/apps/v1/namespaces/default/statefulsets'
const SERVICES = '/api/v1/namespaces/default/services'

const objectOf = (apiVersion: string, kind: string, name: string, spec?: object) => {
  return { apiVersion, kind, metadata: { name, namespace: 'default' }, spec }
}
const endomycete = (name: string, spec?: object) =>
  objectOf('mycelium.network/v1', 'EndomyceteService', name, spec)

describe.skipIf(NO_STOCK_PROGRAMS)(`with a real API server${NO_STOCK_PROGRAMS}`, () => {
  const ends = new AsyncDisposableStack()
  const stopped = new AbortController()
  let api: Awaited<ReturnType<typeof startApiServer>>

  const ready = async (object: KubernetesObject) =>
    (await api.client.find<WithConditions>(pathOf(object)))?.status?.conditions?.[0]
  const becomes = (object: KubernetesObject, condition: object) =>
    eventually(async () => expect(await ready(object)).toMatchObject(condition))
  const namesIn = async (path: string): Promise<string[]> => {
    const { items } = await api.client.request<{ items: Resource[] }>('GET', path)
    return items.map(({ metadata }) => metadata.name)
  }

  beforeAll(async () => {
    api = await startApiServer(ends)
    const { client, secrets } = api
    const keys = certify(secrets, 'admission', { hosts: ['127.0.0.1'] })
    const { port } = ends.use(await serveAdmission({ port: 0, ...keys }))
    const admission = admissionConfiguration(port, secrets.authority.cert)
    for (const object of [admission, ...DEFINITIONS, ...READER_OBJECTS]) await client.apply(object)
    const reconciling = tendEndomycetes({ client, logger }, stopped)
    ends.defer(() => reconciling)
    await api.kubectl('wait', '--for=condition=Established', 'crd', '--all', '--timeout=90s')
  })
  afterAll(async () => {
    stopped.abort()
    await ends.disposeAsync()
  })

  it('kubectl applies the examples from the design documents unchanged, twice', async () => {
    const vms = ['game-server-vm', 'legacy-app-vm'].map(
      (vm) => `../../../components/vms/test/vectors/${vm}.yaml`,
    )
    const files = ['vectors', ...vms].map((path) => `--filename=${at(path)}`)
    expect((await api.kubectl('apply', ...files)).match(/ created\n/g)).toHaveLength(5)
    await api.kubectl('apply', ...files)
    await api.kubectl('replace', `--filename=${at('vectors/blockchain-node-set.yaml')}`)
    await becomes(endomycete('distributed-db'), {
      status: 'False',
      reason: 'NoImage',
      message: expect.stringContaining('shard-nodes, coordinator-nodes'),
    })
    await eventually(async () =>
      expect(await api.client.find(`${SERVICES}/blockchain-node-spore`)).toMatchObject({
        metadata: { labels: { [SPORE_LABEL]: 'true' } },
        spec: { selector: { 'mycelium.network/statefulset': 'blockchain-node' } },
      }),
    )
  })

  it('a kind that is installed later is followed from then on', async () => {
    const [group, version] = ['later.example.com', 'v1']
    const init = { group, version, signal: stopped.signal, onChange: () => {} }
    const things = followIfServed({ client: api.client, logger }, 'things', init)
    const schema = { openAPIV3Schema: { type: 'object' } }
    await api.client.create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `things.${group}` },
      spec: {
        ...{ group, scope: 'Cluster', names: { kind: 'Thing', plural: 'things' } },
        versions: [{ name: version, served: true, storage: true, schema }],
      },
    })
    const thing = { apiVersion: `${group}/${version}`, kind: 'Thing', metadata: { name: 'one' } }
    await eventually(() => api.client.create(`/apis/${group}/${version}/things`, thing))
    await eventually(() => expect(things()).toMatchObject([thing]))
  })

  it('a workload without the annotation gets no defaults', async () => {
    const spec = { template: { spec: { containers: [{ name: 'a', image: 'a' }] } } }
    await expect(
      api.client.create(SETS, objectOf('apps/v1', 'StatefulSet', 'bare', spec)),
    ).rejects.toMatchObject({ code: 'ERR_KUBERNETES_REFUSED', status: 422 })
  })

  it('an EndomyceteService creates workloads, tracks readiness, and applies changes', async () => {
    const { client } = api
    const serviceSpore = { enabled: true, discoveryPorts: [70], healthEndpoint: '/health' }
    const deployments = [
      { name: 'a', replicas: 2, placement: 'one-per-node' },
      { name: 'b', replicas: 0, placement: 'distributed' },
      { name: 'c', replicas: 0, placement: 'anti-affinity', image: 'other' },
    ]
    const shop = endomycete('shop', { image: 'app', serviceSpore, deployments })
    await client.apply(shop)
    await becomes(shop, { reason: 'Progressing', message: '0 of 2 pods are ready' })
    const main = { image: 'app', readinessProbe: { httpGet: { path: '/health', port: 70 } } }
    const apart = { requiredDuringSchedulingIgnoredDuringExecution: [{}] }
    expect(await client.find(`${SETS}/shop-a`)).toMatchObject({
      metadata: { ownerReferences: [{ kind: 'EndomyceteService', name: 'shop' }] },
      spec: { template: { spec: { containers: [main], affinity: { podAntiAffinity: apart } } } },
    })
    for (const { name, replicas } of deployments) {
      const counts = { replicas, readyReplicas: replicas, updatedReplicas: replicas }
      const status = { observedGeneration: 1, ...counts }
      await client.patch(`${SETS}/shop-${name}/status`, { status })
    }
    await becomes(shop, { status: 'True', message: '2 of 2 pods are ready' })

    await client.delete(`${SERVICES}/shop-a`)
    await eventually(async () => expect(await namesIn(SERVICES)).toContain('shop-a'))
    const distributionStrategy = { type: 'standard-kubernetes' }
    await client.patch(pathOf(shop), {
      spec: { distributionStrategy, deployments: [{ name: 'a' }] },
    })
    await eventually(async () => {
      const ofShop = '?labelSelector=mycelium.network/service%3Dshop'
      expect(await namesIn(SETS + ofShop)).toEqual([])
      expect(await namesIn(`/apis/apps/v1/deployments${ofShop}`)).toEqual(['shop-a'])
      expect(await namesIn(SERVICES)).not.toContain('shop-b')
    })
  })

  it("does not take over another owner's object, and reports API server refusals", async () => {
    const theirs = objectOf('v1', 'Service', 'taken-a', { ports: [{ port: 1 }] })
    const before = await api.client.apply(theirs)
    const taken = endomycete('taken', { image: 'app', deployments: [{ name: 'a' }] })
    const template = { spec: { containers: [{ command: 'no list' }] } }
    const wrong = endomycete('wrong', { image: 'app', deployments: [{ name: 'a', template }] })
    for (const object of [taken, wrong]) await api.client.apply(object)
    await becomes(taken, { message: 'there is another Service with the name taken-a' })
    await becomes(wrong, { reason: 'Refused', message: expect.stringContaining('command') })
    expect(await api.client.find(pathOf(theirs))).toEqual(before)
  })

  it('an agent can read pods but not secrets, which are encrypted in the datastore', async () => {
    const { client, server, secrets, folder } = api
    const secret = { ...objectOf('v1', 'Secret', 'hidden'), stringData: { word: 'unheard-of' } }
    const shown = { ...objectOf('v1', 'ConfigMap', 'shown'), data: { word: 'common-talk' } }
    for (const object of [secret, shown, shown]) await client.create(collectionOf(object), object)
    const log = join(folder, 'default.etcd/member/wal/0000000000000000-0000000000000000.wal')
    await eventually(() => expect(readFileSync(log).includes('common-talk')).toBe(true))
    expect(readFileSync(log).includes('unheard-of')).toBe(false)
    const { status } = await client.request<{ status: { token: string } }>(
      'POST',
      `${pathOf(READER_ACCOUNT)}/token`,
      { body: { spec: {} } },
    )
    const ca = secrets.authority.cert
    using reader = createKubernetesClient({ server, ca, token: () => status.token })
    expect(await reader.find('/api/v1/pods')).toMatchObject({ kind: 'PodList' })
    await expect(reader.find('/api/v1/secrets')).rejects.toMatchObject({ status: 403 })
  })

  it("a machine's pods are moved only once it holds neither lease", async () => {
    const { client } = api
    const server = ends.use(createLeaseServer({}, { folder: join(api.folder, 'leases') }))
    await server.start()
    const leasesFor = (self: string) =>
      ends.use(createLeaseClient({}, { self: self as NodeId, socketPath: server.socketPath }))
    const hold = async (node: string, which: number) => {
      const leases = leasesFor(node)
      await leases.ready()
      const init = { ttlMs: 60_000, record: new Uint8Array() }
      return await leases.acquire(leasesOf(node)[which] ?? '', init)
    }
    const [alive] = [await hold('alive', 1), await hold('witness', 0)]
    for (const name of ['alive', 'dead', 'gone', 'old-name', 'witness']) {
      await client.apply({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name, labels: { [NODE_LABEL]: name.replace('old-name', 'witness') } },
      })
      const spec = { nodeName: name, containers: [{ name: 'a', image: 'a' }] }
      await client.apply(objectOf('v1', 'Pod', name, spec))
      const tolerations = [{ operator: 'Exists' }]
      if (name === 'dead')
        await client.apply(objectOf('v1', 'Pod', 'tough', { ...spec, tolerations }))
    }
    const fenced = async (): Promise<string[]> => {
      const { items } = await client.request<{ items: Node[] }>('GET', '/api/v1/nodes')
      const isFenced = ({ spec }: Node) => spec?.taints?.some(({ value }) => value === 'fenced')
      return items.filter(isFenced).map(({ metadata }) => metadata.name)
    }
    const stands = (pods: string[], nodes: string[]) =>
      eventually(async () =>
        expect([await namesIn('/api/v1/pods'), await fenced()]).toEqual([pods, nodes]),
      )
    const isListed = async (node: string, name: string) => node !== 'gone' && node === name
    const end = new AbortController()
    const checkName = (node: string, name: string) =>
      checkNameIsFree(client, { node, name }, end.signal)
    await checkName('gone', 'gone')
    await expect(checkName('new', 'gone')).rejects.toThrow('the Node gone of a former machine')
    const fencing = fenceMachines(
      { client, logger, leases: leasesFor('self'), isListed },
      end.signal,
    )
    onTestFinished(() => (end.abort(), fencing))
    await stands(['alive', 'tough', 'witness'], ['dead'])
    expect(await namesIn('/api/v1/nodes')).toEqual(['alive', 'dead', 'witness'])
    await checkName('new', 'gone')
    await hold('dead', 0)
    await alive.release()
    await stands(['tough', 'witness'], ['alive'])
  })

  /** Runs a task in the background until the test ends. */
  function during(run: (signal: AbortSignal) => Promise<void>): void {
    const end = new AbortController()
    const running = run(end.signal)
    onTestFinished(async () => {
      end.abort()
      await running
    })
  }

  it('each machine gets a K3s DNS pod, which its own pods prefer', async () => {
    const { client } = api
    const labels = { 'k8s-app': 'kube-dns' }
    const ofK3s = { 'objectset.rio.cattle.io/owner-name': 'coredns' }
    const dns = (apiVersion: string, kind: string, name: string, spec: object) => {
      const annotations = name === 'another' ? {} : ofK3s
      const metadata = { name, namespace: 'kube-system', labels, annotations }
      return { apiVersion, kind, metadata, spec }
    }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } }
    const pods = { selector: { matchLabels: labels }, template }
    const another = dns('apps/v1', 'Deployment', 'another', pods)
    const deployment = dns('apps/v1', 'Deployment', 'coredns', pods)
    const service = dns('v1', 'Service', 'kube-dns', { ports: [{ port: 53 }] })
    const nodes = ['one', 'two', 'three'].map((name) => {
      return { apiVersion: 'v1', kind: 'Node', metadata: { name } }
    })
    const has = (object: KubernetesObject, spec: object) =>
      eventually(async () => expect(await client.find(pathOf(object))).toMatchObject({ spec }))
    const before = (await namesIn('/api/v1/nodes')).length
    for (const object of [another, deployment, service, ...nodes]) await client.apply(object)
    during((signal) => spreadClusterDns({ client, logger }, signal))
    await has(deployment, { replicas: before + 3 })
    await has(service, { trafficDistribution: 'PreferSameNode' })
    await client.delete('/api/v1/nodes/three')
    await has(deployment, { replicas: before + 2 })
    await has(another, { replicas: 1 })
  })

  it('a drained machine is cordoned, and its pods are evicted within their budgets', async () => {
    const { client } = api
    const nodeOf = (name: string, spec: object) => {
      return {
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name, labels: { [NODE_LABEL]: name } },
        spec,
      }
    }
    const [ours, theirs] = [nodeOf('drained', {}), nodeOf('cordoned', { unschedulable: true })]
    const budget = objectOf('policy/v1', 'PodDisruptionBudget', 'guard', {
      minAvailable: 1,
      selector: { matchLabels: { app: 'guarded' } },
    })
    for (const object of [ours, theirs, budget]) await client.apply(object)
    for (const [name, kind] of Object.entries({
      daemon: 'DaemonSet',
      guarded: 'Job',
      web: 'Job',
    })) {
      const pod = objectOf('v1', 'Pod', name, {
        nodeName: 'drained',
        containers: [{ name, image: 'a' }],
      })
      const ownerReferences = [{ apiVersion: 'v1', kind, name, uid: name, controller: true }]
      await client.apply({
        ...pod,
        metadata: { ...pod.metadata, labels: { app: name }, ownerReferences },
      })
      await client.patch(`${pathOf(pod)}/status`, { status: { phase: 'Running' } })
    }
    const evicted = async (): Promise<string[]> => {
      const { items } = await client.request<{ items: Resource[] }>('GET', podsOn('drained'))
      return items.flatMap(({ metadata }) => (metadata.deletionTimestamp ? metadata.name : []))
    }
    const isCordoned = async (node: KubernetesObject) =>
      (await client.find<{ spec: { unschedulable?: true } }>(pathOf(node)))?.spec.unschedulable
    let isOut = true
    const isDrained = (node: string) => isOut && ['drained', 'cordoned'].includes(node)
    during((signal) => drainMachines({ client, logger, isDrained }, signal))
    await eventually(async () => expect(await evicted()).toEqual(['web']))
    expect(await isCordoned(ours)).toBe(true)
    await client.delete(pathOf(budget))
    await eventually(async () => expect(await evicted()).toEqual(['guarded', 'web']))
    isOut = false
    await eventually(async () => expect(await isCordoned(ours)).toBeUndefined())
    expect(await isCordoned(theirs)).toBe(true)
  })

  it('an EndophyteVM creates and deletes its VM, and never takes over another VM', async () => {
    const { client } = api
    const vms = new VmTable()
    const vmOf = (name: string, memorySize = '512Mi') =>
      objectOf('mycelium.network/v1', 'EndophyteVM', name, {
        vmSpec: { memorySize, osConfig: { type: 'redis' } },
      })
    const says = (name: string, reason: string, words: string) =>
      becomes(vmOf(name), { reason, message: expect.stringContaining(words) })
    vms.rows.set('taken', { name: 'taken', state: 'running' })
    for (const name of ['cache', 'taken', 'large', 'refused']) await client.apply(vmOf(name))
    during((signal) => reconcileEndophytes({ client, logger, call: vms.call }, signal))
    await says('cache', 'Available', 'the VM cache is running at 10.77.0.2')
    await says('taken', 'Refused', 'there is another VM with the name taken')
    await says('large', 'Unschedulable', 'no node has the memory')
    await says('refused', 'Refused', 'there is no gateway')
    await client.apply(vmOf('cache', '1Gi'))
    await says('cache', 'Refused', 'cache has memory 512 MiB, not 1024 MiB')
    const annotations = { 'mycelium.network/replace': 'true' }
    await client.patch(pathOf(vmOf('cache')), { metadata: { annotations } })
    await says('cache', 'Available', 'the VM cache is running')
    expect(vms.rows.get('cache')).toMatchObject({ memoryMebibytes: 1_024 })

    const finalizers = ['mycelium.network/vm']
    await client.patch(pathOf(vmOf('taken')), { metadata: { finalizers } })
    for (const path of ['cache', 'taken'].map((name) => pathOf(vmOf(name)))) {
      await client.delete(path)
      await eventually(async () => expect(await client.find(path)).toBeUndefined())
    }
    expect(['cache', 'taken', 'large'].filter((name) => vms.rows.has(name))).toEqual(['taken'])
  })

  it('an API server counts as down only when it does not respond', async () => {
    const end = new AbortController()
    ends.defer(() => end.abort())
    let isDown = false
    void untilDown(api.client, 30_000, end.signal).then(() => (isDown = true))
    await untilReady(api.client, 30_000, end.signal)
    const deaf = createServer().listen(0, '127.0.0.1').unref()
    await once(deaf, 'listening')
    const { port } = deaf.address() as AddressInfo
    using client = createKubernetesClient({ server: `https://127.0.0.1:${port}`, ca: '' })
    await untilDown(client, 500, end.signal)
    deaf.close()
    expect(isDown).toBe(false)
  })
})
