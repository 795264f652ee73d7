/** The types of the global `WebAssembly`, which TypeScript declares only for browsers. */

/** A compiled module. */
export type EngineModule = object & { readonly __engineModule: true }

export interface EngineMemory {
  readonly buffer: ArrayBuffer
}

interface Engine {
  readonly Module: new (bytes: Uint8Array) => EngineModule
  readonly Instance: new (module: EngineModule, imports: object) => { readonly exports: unknown }
  readonly Memory: new (limits: { initial: number; maximum: number }) => EngineMemory
  readonly RuntimeError: new () => Error
}

export const engine: Engine = (globalThis as unknown as { WebAssembly: Engine }).WebAssembly
