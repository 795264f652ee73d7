/** Test steps that check who can and cannot access a Kubernetes cluster. */
import assert from 'node:assert/strict'
import type { Cluster } from './kubernetes-cluster.ts'
import type { KubernetesMachine } from './kubernetes-machine.ts'

const API_PORT = 6_443
const KUBELET_PORT = 10_250

/** Returns whether a port is reachable. An open one responds within a millisecond. */
function reaches(from: KubernetesMachine, address: string, port = API_PORT): Promise<boolean> {
  const line = ['timeout', '2', 'bash', '-c', ': < "/dev/tcp/$0/$1"', address, `${port}`]
  return from.run(line).then(
    () => true,
    () => false,
  )
}

/** Exposes the API, checks who can reach it, and closes the port again. */
export async function exposeApi(cluster: Cluster): Promise<void> {
  const [{ outsider }, [one]] = [cluster, cluster.machines]
  const { address } = one.node
  const enable = ['kubernetes', 'enable', '--binaries', one.binaries]
  const kubeconfig = ['kubernetes', 'kubeconfig', '--server', `https://${address}:${API_PORT}`]
  assert(!(await reaches(outsider, address)))
  await assert.rejects(one.node.type(kubeconfig), /--expose/)
  await one.node.type([...enable, '--expose'])
  assert(await reaches(outsider, address))
  await outsider.run(['ip', 'route', 'add', '10.42.1.1', 'via', address])
  assert(await reaches(one, '10.42.1.1', KUBELET_PORT))
  assert(!(await reaches(outsider, '10.42.1.1', KUBELET_PORT)))
  await outsider.run(['ip', 'route', 'del', '10.42.1.1'])
  assert((await one.node.type(kubeconfig)).includes(address))
  await one.node.type(enable)
  assert(!(await reaches(outsider, address)))
  cluster.say('a member without Kubernetes reaches the API only while it is exposed')
}

/** Admits the light node, makes it an agent, and revokes it. */
export async function admitAndRevoke(cluster: Cluster): Promise<void> {
  const [{ outsider }, [one, two]] = [cluster, cluster.machines]
  const { id } = outsider.node
  const enable = ['kubernetes', 'enable', '--binaries', outsider.binaries]
  const { name = id } = await outsider.node.command('status', {})
  const admit = ['kubernetes', 'admit', name]
  await assert.rejects(outsider.node.type(enable), new RegExp(`kubernetes admit ${name}\\b`))
  await assert.rejects(outsider.node.type(admit), /only a full node can admit/)
  assert.match(await two.node.type(admit), new RegExp(`admitted until .*: ${name}\\b`))
  await outsider.node.type(enable)
  await cluster.until('an admitted rhizomorph is a Node', async () => {
    await cluster.kubectl('wait --for=condition=Ready node/outsider')
    assert(await reaches(outsider, '10.42.1.1'))
  })
  assert.deepEqual((await cluster.status(one)).admissions, [])
  const allowed = async (): Promise<readonly string[]> => {
    const [{ name = '' } = {}] = (await one.node.command('volume.list', {})).volumes
    return (await one.node.command('volume.show', { name })).allow
  }
  await cluster.until('it may mount volumes', async () => assert.deepEqual(await allowed(), [id]))
  await one.node.type(['revoke', id])
  await cluster.until('revoked, it is none, and reaches no API and no volume', async () => {
    assert.deepEqual(await allowed(), [])
    assert.doesNotMatch(await cluster.kubectl('get nodes -o name'), /outsider/)
    const ways = ['10.42.1.1', '10.42.2.1', one.node.address, two.node.address]
    assert(!(await Promise.all(ways.map((to) => reaches(outsider, to)))).includes(true))
  })
}
