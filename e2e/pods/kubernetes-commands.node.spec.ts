/** Tests `mycelium kubernetes` on a machine where Kubernetes cannot run. */
import { chmodSync } from 'node:fs'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

const place = new Place()
const at = ['--data-dir', place.path('node')]

beforeAll(async () => {
  await must(...at, 'init', '--name', 'home')
  await place.start('node')
  for (const name of ['kube-apiserver', 'kubelet']) chmodSync(place.put(`bin/${name}`, ''), 0o755)
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await place[Symbol.asyncDispose]()
})

it('reports that Kubernetes is not enabled, and disable is then a no-op', async () => {
  expect(await must(...at, 'kubernetes')).toMatch(
    /^Kubernetes is not enabled .* kubernetes enable\n$/,
  )
  const said: unknown = JSON.parse(await must(...at, 'kubernetes', 'disable', '-o', 'json'))
  expect(said).toMatchObject({ state: 'disabled', machines: [] })
})

it.for([
  ['enable --name a', 3, /K3s is missing.*docs\.k3s\.io.*--binaries/],
  ['enable --name a --binaries BIN', 3, /bin has no program kube-controller-manager/],
  ['enable --name a --binaries BIN --agent', 3, /bin has no program kube-proxy/],
  ['enable --name My_PC', 2, /name.*must be 1 to 52 of a-z/],
  ['enable --name a --agent --expose', 4, /only a server has an API to expose/],
  ['admit my-pc', 2, /node/],
  ['kubeconfig', 3, /only a server of the cluster/],
  ['kubeconfig --server http://a', 2, /must be like https:/],
] as const)('%s is refused with its cause', async ([line, exitCode, cause]) => {
  vi.stubEnv('PATH', place.path('bin'))
  const words = line.split(' ').map((word) => (word === 'BIN' ? place.path('bin') : word))
  expect(await mycelium(...at, 'kubernetes', ...words)).toMatchObject({
    exitCode,
    stderr: expect.stringMatching(cause),
  })
})
