/** Gives the daemons of this process a project whose engine runs natively instead of in a VM. */
import { generateKeyPairSync, hash, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { pipeline } from 'node:stream'
import { createServer } from 'node:tls'
import type { NodeContext } from '@mycelium/component'
import { NamedStore, shareKey } from '@mycelium/component/records'
import { PROJECTS_PREFIX, projectsComponent } from '@mycelium/compose/component'
import type { NativeEngine } from '@mycelium/compose/testing'
import { buildCertificate } from '@mycelium/identity/x509'
import type { PrimaryState } from '@mycelium/spores/component'
import { vi } from 'vitest'
import * as z from 'zod'

/** The project appears when the component of projects starts. Only its VM is replaced. */
export async function addNativeProject(name: string, engine: NativeEngine): Promise<void> {
  const { publicKey, privateKey: issuerKey } = generateKeyPairSync('ed25519')
  const cert = buildCertificate({ subject: name, issuer: name, publicKey, issuerKey })
  const key = issuerKey.export({ type: 'pkcs8', format: 'pem' })
  const stream = { allowHalfOpen: true, noDelay: true }
  const front = createServer({ cert, key, ...stream }, (client) => {
    pipeline(client, connect({ path: engine.socketPath, ...stream }), client, () => {})
  })
  await once(front.listen(0, '127.0.0.1').unref(), 'listening')
  const { address: host, port } = front.address() as AddressInfo
  const vm = { name, state: 'running', belongsTo: `project ${name} 1` }
  const create = await projectsComponent.load!()
  vi.spyOn(projectsComponent, 'load').mockResolvedValue(async (context, config) => {
    const keys = shareKey(
      issuerKey.export({ type: 'pkcs8', format: 'der' }),
      { purpose: 'authority of project 1', copies: {} },
      [context.membership.node],
    )
    const pinned = hash('sha256', new X509Certificate(cert).raw)
    const record = {
      version: 1,
      name,
      id: '1',
      stage: 'new',
      authority: cert,
      keys,
      engine: pinned,
    }
    const store = new NamedStore(
      context as NodeContext & PrimaryState,
      PROJECTS_PREFIX,
      z.unknown(),
    )
    await store.replace(name, () => record, {})
    const call: NodeContext['call'] = async (...given) =>
      given[0] === 'vm.show' ? { vm } : await context.call(...given)
    const withoutVm = {
      ...context,
      call,
      connectVm: async () => connect({ host, port, ...stream }),
    }
    return await create(withoutVm, config)
  })
}
