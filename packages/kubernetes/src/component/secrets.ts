/** The secrets that a cluster's servers share, and the certificates issued from them. */
import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes } from 'node:crypto'
import { buildCertificate, type CertificateInit } from '@mycelium/identity/x509'
import { SERVICE_RANGE } from '../constants.ts'
import { READER } from '../core/reader.ts'
import { addressOf, type Machine } from '../core/roster.ts'
import type { KeyPair } from '../core/setup.ts'
import type { ControlPlane, MachineKeys } from '../core/stock.ts'

const ISSUER = 'mycelium-kubernetes'
const DAY_MS = 86_400_000
/** Certificates last a year, as with K3s and kubeadm. They are reissued at each program start. */
const VALID_MS = 365 * DAY_MS
const ADMINISTRATORS = 'system:masters'

export interface Secrets {
  /** The CA of the webhook and, with upstream binaries, of everything. K3s creates its own. */
  readonly authority: KeyPair
  readonly serviceAccountKey: string
  readonly secretsKey: string
  readonly token: string
  readonly agentToken: string
}

const pemOf = (key: KeyObject): string => key.export({ type: 'sec1', format: 'pem' }).toString()
const createKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })

export function createSecrets(): Secrets {
  const { publicKey, privateKey: issuerKey } = createKeys()
  const own = { subject: ISSUER, issuer: ISSUER, publicKey, issuerKey }
  return {
    authority: { cert: buildCertificate({ ...own, usage: 'authority' }), key: pemOf(issuerKey) },
    serviceAccountKey: pemOf(createKeys().privateKey),
    secretsKey: randomBytes(32).toString('base64'),
    token: randomBytes(32).toString('hex'),
    agentToken: randomBytes(32).toString('hex'),
  }
}

/**
 * Issues a server certificate if `hosts` is given. Otherwise issues a client certificate, in which
 * `subject` is the user and `organization` the group.
 */
export function certify(
  { authority }: Secrets,
  subject: string,
  more: Pick<CertificateInit, 'organization' | 'hosts'> = {},
): KeyPair {
  const { publicKey, privateKey } = createKeys()
  const issuerKey = createPrivateKey(authority.key)
  // Backdate it by a day, for machines whose clocks lag.
  const validity = { from: Date.now() - DAY_MS, until: Date.now() + VALID_MS }
  const init = { ...more, subject, issuer: ISSUER, publicKey, issuerKey, validity }
  const usage = more.hosts ? 'server' : 'client'
  return { cert: buildCertificate({ ...init, usage }), key: pemOf(privateKey) }
}

export function certifyAdministrator(secrets: Secrets): KeyPair {
  return certify(secrets, 'mycelium:administrator', { organization: ADMINISTRATORS })
}

export function certifyMachine(secrets: Secrets, machine: Machine): MachineKeys {
  return {
    kubelet: certify(secrets, `system:node:${machine.name}`, { organization: 'system:nodes' }),
    kubeletServing: certify(secrets, machine.name, { hosts: [addressOf(machine)] }),
    proxy: certify(secrets, 'system:kube-proxy'),
    dns: certify(secrets, READER),
  }
}

/**
 * Issues the control plane's certificates.
 * @param own - the machine's addresses and names
 */
export function certifyControl(
  secrets: Secrets,
  own: readonly string[],
): Omit<ControlPlane, 'datastore'> {
  const inside = ['', '.default', '.default.svc', '.default.svc.cluster.local']
  const service = [SERVICE_RANGE.replace('0/16', '1'), ...inside.map((end) => `kubernetes${end}`)]
  const hosts = [...own, ...service]
  return {
    api: certify(secrets, 'kube-apiserver', { hosts }),
    towardsKubelets: certify(secrets, 'kube-apiserver', { organization: ADMINISTRATORS }),
    controllers: certify(secrets, 'system:kube-controller-manager'),
    scheduler: certify(secrets, 'system:kube-scheduler'),
    serviceAccountKey: secrets.serviceAccountKey,
    secretsKey: secrets.secretsKey,
  }
}
