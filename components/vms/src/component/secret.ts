/** Seals and opens the secrets in a VM's definition: its user data, and the key of its TPM. */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { type SecretDeps, SharedSecret } from '@mycelium/component/records'
import { VMS_PREFIX } from '@mycelium/lan/core'
import { type VmDefinition, withVersion } from './definition.ts'

const CIPHER = 'aes-256-gcm'
const [KEY_BYTES, TAG_BYTES] = [32, 16]
/** Each key encrypts only one text of each kind, so constant nonces are safe. */
const NONCES = { text: new Uint8Array(12), tpmKey: new Uint8Array(12).fill(1) } as const

/** A definition with its secrets in clear. It must not be stored. */
export type OpenedVm = VmDefinition & {
  /** The key that encrypts the state of its TPM, in Base64. */
  readonly tpmKey?: string | undefined
}

/** The key of a VM's secrets. A sealed copy of the user data for each node would be too large. */
export const USER_DATA: SharedSecret<VmDefinition> = new SharedSecret({
  records: VMS_PREFIX,
  entriesOf: (vm: VmDefinition) => (vm.userData ? [vm] : []),
  within: 'userData',
  field: 'keys',
  purposeOf: ({ id }) => `user data of VM ${id}`,
  usersOf: ({ hosts }, fullNodes) => [...fullNodes, ...hosts],
  nameOf: ({ name }) => name,
  owner: 'the VM',
  contents: {
    'user-data': {
      title: 'the user data of a VM',
      fix: 'change the passwords and keys that it has set in NAME, and accept it',
      isIn: ({ userData }) => userData?.text !== undefined,
    },
    tpm: {
      title: 'the keys in the TPM of a VM',
      fix: 'clear the TPM in NAME, replace the keys that it has protected, and accept it',
      isIn: ({ userData }) => userData?.tpmKey !== undefined,
    },
  },
})

/** Returns the definition with `userData` in place of `cloudInit` and `tpmKey`, if it has one. */
export function sealUserData(
  deps: SecretDeps,
  { cloudInit, tpmKey, ...vm }: OpenedVm,
): VmDefinition {
  if (cloudInit === undefined && tpmKey === undefined) return vm
  const key = randomBytes(KEY_BYTES)
  const seal = (kind: keyof typeof NONCES, text: string): string => {
    const cipher = createCipheriv(CIPHER, key, NONCES[kind])
    const bytes = Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()])
    return bytes.toString('base64')
  }
  const userData = {
    ...(cloudInit !== undefined && { text: seal('text', cloudInit) }),
    ...(tpmKey !== undefined && { tpmKey: seal('tpmKey', tpmKey) }),
  }
  return withVersion(USER_DATA.seal(deps, { ...vm, userData }, key))
}

/**
 * Returns the definition with its secrets in place of `userData`.
 * @throws {NotReadyError} the key is not sealed for this node
 */
export function openUserData(deps: SecretDeps, vm: VmDefinition): OpenedVm {
  const { userData, ...rest } = vm
  if (userData === undefined) return vm
  const key = USER_DATA.open(deps, vm)
  const open = (kind: keyof typeof NONCES, sealed: string): string => {
    const bytes = Buffer.from(sealed, 'base64')
    const decipher = createDecipheriv(CIPHER, key, NONCES[kind])
    decipher.setAuthTag(bytes.subarray(-TAG_BYTES))
    const text = Buffer.concat([decipher.update(bytes.subarray(0, -TAG_BYTES)), decipher.final()])
    return text.toString()
  }
  const { text, tpmKey } = userData
  return {
    ...rest,
    ...(text !== undefined && { cloudInit: open('text', text) }),
    ...(tpmKey !== undefined && { tpmKey: open('tpmKey', tpmKey) }),
  }
}
