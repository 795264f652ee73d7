/**
 * Replaces `aegir/chai`, which `interface-datastore-tests` imports without declaring it, and whose
 * package is a whole build system. The query gives the plugins another chai than vitest's.
 */
interface Chai {
  readonly expect: unknown
  use(plugin: unknown): unknown
}

const chai = (await import(`${import.meta.resolve('chai')}?aegir`)) as Chai
for (const url of [import.meta.resolve('chai-as-promised'), import.meta.resolve('dirty-chai')]) {
  chai.use(((await import(url)) as { readonly default: unknown }).default)
}

export const expect: unknown = chai.expect
