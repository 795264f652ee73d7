import { Option } from 'commander'

/**
 * An option that also accepts the flag under which it was released. The help shows only the new
 * flag. The parsed value keeps the old key, which is also the field name in requests and reports.
 */
export class RenamedOption extends Option {
  readonly #key: string

  /** @param formerFlag - the released flag with its dashes, such as `--backups` */
  constructor(flags: string, description: string, { formerFlag }: { readonly formerFlag: string }) {
    super(flags, description)
    // Commander stores a second long flag in `short`, and prints only `flags`.
    this.short = formerFlag
    this.#key = new Option(formerFlag).attributeName()
  }

  override attributeName(): string {
    return this.#key
  }
}
