/** WASI commands for the tests of tasks. */
import { assemble } from '../program/kit/modules.ts'

/** The functions of all commands. They keep an `iovec` at 0, and the result of a call at 8. */
const COMMON = `
  (memory (export "memory") 2)
  (func $get (param $fd i32) (param $at i32) (param $size i32) (result i32)
    (i32.store #0 (local.get $at)) (i32.store #4 (local.get $size))
    (if (call $fd_read (local.get $fd) #0 #1 #8) (then (unreachable)))
    (i32.load #8))
  (func $put (param $fd i32) (param $at i32) (param $size i32)
    (i32.store #0 (local.get $at)) (i32.store #4 (local.get $size))
    (if (call $fd_write (local.get $fd) #0 #1 #8) (then (unreachable))))
  (func $open (param $at i32) (param $size i32) (param $flags i32) (result i32)
    (if (call $path_open #3 #0 (local.get $at) (local.get $size) (local.get $flags)
          (i64.const 66) (i64.const 0) #0 #8)
      (then (unreachable)))
    (i32.load #8))`

/** Assembles a command whose `_start` has this body. */
export async function command(body: string, fields = ''): Promise<Uint8Array> {
  return await assemble(`${COMMON} ${fields} (func $main (export "_start") ${body})`)
}

/**
 * Returns a command that converts its input to upper case. With two arguments, it converts the file
 * that the first names into the second. It exits with 3 at a `!`, and says so on standard error.
 */
export async function upperCase(): Promise<Uint8Array> {
  return await command(
    `(local $in i32) (local $out i32) (local $size i32) (local $at i32) (local $byte i32)
    (local.set $out #1)
    (drop (call $args_sizes_get #16 #20))
    (if (i32.eq (i32.load #16) #3) (then
      ;; The paths lose their first slash and their final NUL.
      (drop (call $args_get #32 #1024))
      (local.set $in (call $open (i32.add (i32.load #36) #1)
        (i32.sub (i32.sub (i32.load #40) (i32.load #36)) #2) #0))
      (local.set $out (call $open (i32.add (i32.load #40) #1)
        (i32.sub (i32.add (i32.load #20) #1022) (i32.load #40)) #1))))
    (loop $chunks
      (if (local.tee $size (call $get (local.get $in) #65536 #65536)) (then
        (local.set $at #0)
        (loop $bytes
          (local.set $byte (i32.load8_u offset=65536 (local.get $at)))
          (if (i32.eq (local.get $byte) #33) (then (call $put #2 #64 #9) (call $proc_exit #3)))
          (if (i32.lt_u (i32.sub (local.get $byte) #97) #26)
            (then (i32.store8 offset=65536 (local.get $at) (i32.sub (local.get $byte) #32))))
          (br_if $bytes (i32.lt_u (local.tee $at (i32.add (local.get $at) #1)) (local.get $size))))
        (call $put (local.get $out) #65536 (local.get $size))
        (br $chunks))))`,
    String.raw`(data #64 "too loud\n")`,
  )
}
