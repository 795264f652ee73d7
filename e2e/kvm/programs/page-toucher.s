# A Multiboot kernel with a known memory load, and no interrupts. It first writes to every page from
# 2 MiB on. Then, round after round, it reads 1,024 pages and writes the round's number to 50 others,
# no two of which are adjacent. inside/tracking.ts knows these numbers too.
        .code32
        .set LOADED_AT, 0x100000
        .set FLAGS, 0x10002             # wants the memory's size; has the addresses below
        .set READ_AT, 0x200000
        .set WRITTEN_AT, 0x1000000

header: .long 0x1badb002, FLAGS, -(0x1badb002 + FLAGS)
        .long LOADED_AT, LOADED_AT, 0, 0, LOADED_AT + start - header

start:  mov 8(%ebx), %ecx               # KiB from 1 MiB on
        shr $2, %ecx
        sub $256, %ecx
        mov $READ_AT, %edi
fill:   movl $1, (%edi)
        add $4096, %edi
        loop fill
        mov $1, %ebx

round:  inc %ebx
        mov $READ_AT, %esi
        mov $1024, %ecx
read:   mov (%esi), %eax
        add $4096, %esi
        loop read
        mov $WRITTEN_AT, %edi
        mov $50, %ecx
write:  mov %ebx, (%edi)
        add $8192, %edi
        loop write
        jmp round
        .org 0x2000
