import { X509Certificate } from 'node:crypto'
import { checkReleases, UsageError } from '@mycelium/component'
import { CA_KEY } from '../../constants.ts'
import type { HandlersOf } from '../commands.ts'
import type { Context } from '../context.ts'
import { createCa } from '../network-ca.ts'
import type { CaRecord } from '../store.ts'

/** Returns the handlers of the `ca` commands. */
export function caHandlers(context: Context): HandlersOf<'ca'> {
  const { store } = context
  return {
    'ca.show': async (_, options) => {
      const record = await store.ca.read(CA_KEY, options)
      if (record) return viewOf(record.value)
      throw new UsageError('the network has no CA yet: it gets one when a login or HTTPS needs it')
    },
    'ca.replace': async (_, options) => {
      // A node of an earlier release could not read the new CA, and would close its ports.
      checkReleases(context)
      const ca = createCa(context)
      const { people, keys } = await store.replaceCa(ca, options)
      return {
        ...viewOf(ca),
        people: people.map(({ name, password }) => ({ name, hadPassword: password !== undefined })),
        keys: keys
          .filter(({ kind }) => kind === 'api')
          .map(({ name, grants = [] }) => ({ name, grants: [...grants] })),
      }
    },
  }
}

function viewOf({ certificate, intermediate }: CaRecord) {
  const { subject, fingerprint256: fingerprint } = new X509Certificate(certificate)
  const name = subject.replace('CN=', '')
  return { name, fingerprint, certificate, hasIntermediate: intermediate !== undefined }
}
