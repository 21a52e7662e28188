"""lb-memlock: keeps the program code of other processes in memory.

The reasons: docs/develop/processes.md#the-manager-stays-in-memory in the sources.

Each line of input has process ids. The answer is "locked" once the pages that those processes have
used so far are locked, or else the reason why some are not. They stay locked until the input ends.
After a failure that allows no lock at all, the reason is the last line of output.

It is written in Python because Node.js cannot call mlock(2). Enterprise Linux 8 has Python 3.6.
"""

import errno
import os
import sys

PAGE_BYTES = os.sysconf("SC_PAGE_SIZE")
PROT_READ, PROT_EXEC, MAP_PRIVATE, MLOCK_ONFAULT = 1, 4, 2, 1
# In the top byte of an entry of /proc/PID/pagemap: the page is present, and belongs to a file.
PRESENT_FILE_PAGE = 0xA0
TOP_BYTE = 7 if sys.byteorder == "little" else 0
PROCESS_ENDED = (errno.ENOENT, errno.ESRCH)
# The host is short of something. Exiting would drop all locks.
SHORTAGES = (errno.EMFILE, errno.ENFILE, errno.ENOMEM)
REPLACED = b" (deleted)"

# The address of our own copy of each mapping, by file, offset and size.
copies = {}


def main():
    with open("/proc/self/comm", "w") as name:
        name.write("lb-memlock")
    for line in sys.stdin:
        problems = []
        for pid in line.split():
            try:
                problems += lock_process(pid)
            except OSError as error:
                if error.errno in SHORTAGES:
                    problems.append(error.strerror)
                elif error.errno not in PROCESS_ENDED:
                    raise
        print(problems[0] if problems else "locked", flush=True)


def lock_process(pid):
    """Returns a problem for each mapping that could not be locked."""
    problems = []
    with open("/proc/%s/maps" % pid, "rb") as maps:
        rows = [line.rstrip(b"\n").split(None, 5) for line in maps if b" /" in line]
    # Programs and libraries only. A mapped data file may be of any size.
    programs = {row[5] for row in rows if b"x" in row[1]}
    with open("/proc/%s/pagemap" % pid, "rb", buffering=0) as pagemap:
        for span, rights, offset, device, inode, path in rows:
            if path not in programs or b"r" not in rights:
                continue
            start, end = (int(address, 16) for address in span.split(b"-"))
            key = (device, inode, offset, end - start)
            if key not in copies:
                # Only this link still leads to a replaced file. A container may refuse to open it.
                is_replaced = path.endswith(REPLACED)
                source = "/proc/%s/map_files/%x-%x" % (pid, start, end) if is_replaced else path
                try:
                    copies[key] = map_locked(source, int(offset, 16), end - start, rights)
                except PermissionError:
                    if not is_replaced:
                        raise
                    name = path[: -len(REPLACED)].decode("ascii", "backslashreplace")
                    problems.append("an update has replaced " + name)
                    continue
            pagemap.seek(start // PAGE_BYTES * 8)
            touch_used(copies[key], pagemap.read((end - start) // PAGE_BYTES * 8))
    return problems


def map_locked(path, offset, size, rights):
    """Maps the same part of a file as the other process. A page is locked once it is read."""
    protection = PROT_READ | (PROT_EXEC if b"x" in rights else 0)
    with open(path, "rb") as file:
        address = libc.mmap(None, size, protection, MAP_PRIVATE, file.fileno(), offset)
    if address == ctypes.c_size_t(-1).value:
        raise OSError("mmap: " + os.strerror(ctypes.get_errno()))
    if libc.mlock2(address, size, MLOCK_ONFAULT) != 0:
        raise OSError("mlock: " + os.strerror(ctypes.get_errno()))
    return address


def touch_used(address, entries):
    for page, flags in enumerate(entries[TOP_BYTE::8]):
        if flags & PRESENT_FILE_PAGE == PRESENT_FILE_PAGE:
            ctypes.string_at(address + page * PAGE_BYTES, 1)


try:
    import ctypes

    libc = ctypes.CDLL(None, use_errno=True)
    size_t, c_int = ctypes.c_size_t, ctypes.c_int
    libc.mmap.argtypes = [ctypes.c_void_p, size_t, c_int, c_int, c_int, ctypes.c_long]
    libc.mmap.restype = size_t
    libc.mlock2.argtypes = [size_t, size_t, c_int]
    main()
except ImportError:
    print("Python lacks the module ctypes: install the package python3", flush=True)
    sys.exit(1)
except Exception as error:
    print(error, flush=True)
    sys.exit(1)
