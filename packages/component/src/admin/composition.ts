import type { Component, Words } from '../contract/component.ts'
import type { OwnedCommand } from '../host/checked-command.ts'

/** The combined declarations of the components whose commands are served. */
export interface Composition {
  readonly components: readonly Component[]
  readonly commands: ReadonlyMap<string, OwnedCommand>
  readonly words: readonly Words[]
}
