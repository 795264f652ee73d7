import { X509Certificate } from 'node:crypto'
import { checkReleases, UsageError } from '@mycelium/component'
import { CA_KEY } from '../../constants.ts'
import type { Accounts, Renewal } from '../../core/accounts.ts'
import { withDueRenewals } from '../../core/renewals.ts'
import type { HandlersOf } from '../commands.ts'
import type { Context } from '../context.ts'
import { createCa, INTERMEDIATE_SINCE } from '../network-ca.ts'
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
      checkReleases(context, INTERMEDIATE_SINCE)
      const ca = createCa(context)
      return { ...viewOf(ca), ...renewalsOf(await store.replaceCa(ca, options)) }
    },
    'ca.renewals': async (_, options) =>
      renewalsOf(withDueRenewals(await store.read(options), context.clock.unixMs())),
  }
}

function renewalsOf({ people, renewals = [] }: Accounts) {
  const had = (kind: Renewal['kind'], name: string): boolean =>
    renewals.some((one) => one.kind === kind && one.name === name)
  return {
    people: people
      .map(({ name }) => ({
        name,
        hadLogin: had('login', name),
        hadPassword: had('password', name),
      }))
      .filter(({ hadLogin, hadPassword }) => hadLogin || hadPassword),
    keys: renewals
      .filter(({ kind }) => kind === 'api')
      .map(({ name, grants = [] }) => ({ name, grants: [...grants] })),
  }
}

function viewOf({ certificate, intermediate }: CaRecord) {
  const { subject, fingerprint256: fingerprint } = new X509Certificate(certificate)
  const name = subject.replace('CN=', '')
  return { name, fingerprint, certificate, hasIntermediate: intermediate !== undefined }
}
