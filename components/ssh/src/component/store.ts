import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import * as z from 'zod'

const schema = z.looseObject({ version: z.literal(1) })

/** The store of the record that exists while SSH is on. */
export class SshStore extends SignedRecordStore<z.output<typeof schema>> {
  constructor(deps: SignedRecordStoreDeps) {
    super(deps, { codec: jsonCodec(schema) })
  }
}
