import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DRIVER_OBJECTS } from '@mycelium/csi'
import { serveInstances } from '@mycelium/endpoints'
import { messageOf } from '@mycelium/interface/errors'
import { createKubernetesClient, type KubernetesClient } from '../client.ts'
import { ADMISSION_PORT, API_PORT } from '../constants.ts'
import { DEFINITIONS } from '../core/definitions.ts'
import { K3S_SERVER_FOLDER, planK3s } from '../core/k3s.ts'
import { collectionOf, pathOf } from '../core/objects.ts'
import { READER_ACCOUNT, READER_OBJECTS } from '../core/reader.ts'
import { addressOf, type Machine } from '../core/roster.ts'
import { API_URL, type KeyPair, type Setup } from '../core/setup.ts'
import { planStock } from '../core/stock.ts'
import { admissionConfiguration, serveAdmission } from '../operator/admission.ts'
import { checkNameIsFree } from '../operator/fencing.ts'
import type { Ticket } from './peer-rpc.ts'
import { findPrograms, canLowerOomScore, ownHosts } from './host.ts'
import { operate } from './reconciler/operator.ts'
import {
  certify,
  certifyAdministrator,
  certifyControl,
  certifyMachine,
  createSecrets,
  type Secrets,
} from './secrets.ts'
import { API_CHANNELS, type NodeRole, type NodeRoleDeps, TOKEN_SECONDS } from './node-role.ts'

/** The server role: a machine with a control plane, which uses its own node's shared state. */
export class Server implements NodeRole {
  readonly #deps: NodeRoleDeps
  #secrets: Secrets | undefined
  /** Set while the API server responds. */
  #api: { readonly client: KubernetesClient; readonly ca: string } | undefined

  constructor(deps: NodeRoleDeps) {
    this.#deps = deps
  }

  async open(signal: AbortSignal): Promise<AsyncDisposable> {
    const { context, peers, retries } = this.#deps
    const store = context.kubernetesStore
    await using ends = new AsyncDisposableStack()
    ends.use(peers.open((machine, signal) => this.#issue(machine, signal)))
    await retries.retry('the datastore', signal, () => store.serve({ signal }))
    ends.defer(() => store.close())
    return ends.move()
  }

  async plan(signal: AbortSignal): Promise<Setup> {
    const { machine, context } = this.#deps
    const { folder, network } = context
    const paths = findPrograms(machine.role, machine.binaries)
    const secrets = await this.#awaitSecrets(signal)
    const datastore = await context.kubernetesStore.serve({ signal })
    const hosts = [...new Set([addressOf(machine), ...ownHosts()])]
    if (machine.binaries === undefined) {
      const { token, agentToken } = secrets
      const server = { token, datastore, hosts }
      return planK3s({ machine, network, folder, k3s: paths['k3s'] ?? '', agentToken, server })
    }
    const keys = { ca: secrets.authority.cert, keys: certifyMachine(secrets, machine) }
    const server = { ...certifyControl(secrets, hosts), datastore }
    return planStock({
      machine,
      folder,
      paths,
      ...keys,
      canLowerOomScore: canLowerOomScore(),
      server,
    })
  }

  /** Returns the administrator's credentials. Rejects until K3s has created them. */
  async administrator(signal: AbortSignal): Promise<KeyPair & { readonly ca: string }> {
    if (this.#deps.machine.binaries !== undefined) {
      const secrets = await this.#readSecrets(signal)
      return { ca: secrets.authority.cert, ...certifyAdministrator(secrets) }
    }
    const read = (name: string) => readFile(join(K3S_SERVER_FOLDER, 'tls', name), 'utf8')
    const [cert, key] = [await read('client-admin.crt'), await read('client-admin.key')]
    return { ca: await read('server-ca.crt'), cert, key }
  }

  async connect(signal: AbortSignal): Promise<KubernetesClient> {
    return await this.#deps.retries.retry('the API server', signal, async () => {
      const keys = await this.administrator(signal)
      const client = createKubernetesClient({ server: API_URL, ...keys })
      try {
        await client.request('GET', '/readyz', { signal }).catch(briefly)
        await this.#install(client, signal)
      } catch (error) {
        client[Symbol.dispose]()
        throw error
      }
      this.#api = { client, ca: keys.ca }
      return client
    })
  }

  /** Resolves when the kubelet may register. An agent gets no credentials before that. */
  async untilNameIsFree(client: KubernetesClient, signal: AbortSignal): Promise<void> {
    const { machine, retries } = this.#deps
    await retries.retry('its name', signal, () => checkNameIsFree(client, machine, signal))
  }

  async serve(client: KubernetesClient, signal: AbortSignal): Promise<void> {
    const { context, roster, retries } = this.#deps
    await using ends = new AsyncDisposableStack()
    ends.defer(() => void (this.#api = undefined))
    const { purposePrefix, service } = API_CHANNELS
    const services = { [service]: { host: '127.0.0.1', port: API_PORT } }
    const mayUse = (node: string): boolean => roster.machines.some((one) => one.node === node)
    const init = { purposePrefix, services, mayUse, rights: roster.changes }
    await ends.use(serveInstances(context, init)).start()
    const keys = certify(await this.#awaitSecrets(signal), 'admission', { hosts: ['127.0.0.1'] })
    const admit = () => serveAdmission({ port: ADMISSION_PORT, ...keys })
    const admitting = retries.retry('admission', signal, admit).catch(() => undefined)
    ends.defer(async () => await (await admitting)?.[Symbol.asyncDispose]())
    await operate(this.#deps, client, signal)
  }

  async #install(client: KubernetesClient, signal: AbortSignal): Promise<void> {
    const { authority } = await this.#readSecrets(signal)
    const admission = admissionConfiguration(ADMISSION_PORT, authority.cert)
    for (const object of [...READER_OBJECTS, ...DEFINITIONS, admission]) {
      await client.apply(object, { signal })
    }
    // Create and do not apply these, so that an administrator's changes are kept.
    for (const one of DRIVER_OBJECTS) await client.create(collectionOf(one), one, { signal })
  }

  async #issue(machine: Machine, signal: AbortSignal): Promise<Ticket> {
    if (this.#api === undefined) throw new Error('its API server does not answer yet')
    const { client, ca } = this.#api
    await checkNameIsFree(client, machine, signal)
    const secrets = await this.#readSecrets(signal)
    const { status } = await client.request<{ status: { token: string } }>(
      'POST',
      `${pathOf(READER_ACCOUNT)}/token`,
      { signal, body: { spec: { expirationSeconds: TOKEN_SECONDS } } },
    )
    return this.#deps.machine.binaries === undefined
      ? { ca, token: status.token, agentToken: secrets.agentToken }
      : { ca, token: status.token, keys: certifyMachine(secrets, machine) }
  }

  #awaitSecrets(signal: AbortSignal): Promise<Secrets> {
    return this.#deps.retries.retry('the secrets', signal, () => this.#readSecrets(signal))
  }

  /** Reads the cluster's secrets. The first server to ask creates them. */
  async #readSecrets(signal: AbortSignal): Promise<Secrets> {
    if (this.#secrets) return this.#secrets
    const made = Buffer.from(JSON.stringify(createSecrets()))
    const kept = await this.#deps.context.kubernetesStore.secretOnce('cluster', made, { signal })
    return (this.#secrets = JSON.parse(Buffer.from(kept).toString()) as Secrets)
  }
}

/** Shortens a `/readyz` error, which lists about forty checks, to those that fail. */
function briefly(cause: unknown): never {
  const failed = messageOf(cause).match(/(?<=^\[-\])\S+/gm)
  throw failed ? new Error(`it waits for ${failed.join(', ')}`, { cause }) : cause
}
