/** Seals and opens the user data that a VM's definition has for cloud-init. */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { type SecretDeps, SharedSecret } from '@mycelium/component/records'
import { VMS_PREFIX } from '../constants.ts'
import { type VmDefinition, withVersion } from './definition.ts'

const CIPHER = 'aes-256-gcm'
const [KEY_BYTES, TAG_BYTES] = [32, 16]
/** Each key encrypts only one text, so a constant nonce is safe. */
const NONCE = new Uint8Array(12)

/** The key of a VM's user data. A sealed copy of the data for each node would be too large. */
export const USER_DATA: SharedSecret<VmDefinition> = new SharedSecret({
  records: VMS_PREFIX,
  entriesOf: (vm: VmDefinition) => (vm.userData ? [vm] : []),
  within: 'userData',
  field: 'keys',
  purposeOf: ({ id }) => `user data of VM ${id}`,
  usersOf: ({ hosts }, fullNodes) => [...fullNodes, ...hosts],
  nameOf: ({ name }) => name,
  owner: 'the user data of',
  contents: {
    'user-data': {
      title: 'the user data of a VM',
      fix: 'change the passwords and keys that it has set in NAME, and accept it',
    },
  },
})

/** Returns the definition with `userData` in place of `cloudInit`, if it has that. */
export function sealUserData(deps: SecretDeps, { cloudInit, ...vm }: VmDefinition): VmDefinition {
  if (cloudInit === undefined) return vm
  const key = randomBytes(KEY_BYTES)
  const cipher = createCipheriv(CIPHER, key, NONCE)
  const bytes = Buffer.concat([cipher.update(cloudInit), cipher.final(), cipher.getAuthTag()])
  const userData = { text: bytes.toString('base64') }
  return withVersion(USER_DATA.seal(deps, { ...vm, userData }, key))
}

/**
 * Returns the definition with `cloudInit` in place of `userData`. It must not be stored.
 * @throws {NotReadyError} the key is not sealed for this node
 */
export function openUserData(deps: SecretDeps, vm: VmDefinition): VmDefinition {
  const { userData, ...rest } = vm
  if (userData === undefined) return vm
  const bytes = Buffer.from(userData.text, 'base64')
  const decipher = createDecipheriv(CIPHER, USER_DATA.open(deps, vm), NONCE)
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES))
  const text = Buffer.concat([decipher.update(bytes.subarray(0, -TAG_BYTES)), decipher.final()])
  return { ...rest, cloudInit: text.toString() }
}
