#!/usr/bin/env python3
"""Undefined symbols of the pure core and of the simulator: nothing that could make two lives of one.

What the linker would have to bring from outside is what the code could do to the outside: a clock,
a random source, a thread, the environment or a file would show here, however it was included. The
core needs memory and strings only; the simulator also parses and writes text.

usage: symbols.py NM core|sim LIBRARY...
"""

import re
import subprocess
import sys

# Matched against the whole demangled name. Each group states why it is allowed.
ALLOWED = [
    # memory, and what a compiler calls on its own
    r"operator (new|delete)(\[\])?\(.*\)",
    r"mem(cpy|move|set|cmp|chr)|strlen|strcmp|bcmp|__popcountdi2",
    r"_Unwind_Resume|__gxx_personality_v0|__cxa_\w+|_GLOBAL_OFFSET_TABLE_|__stack_chk_fail|__dso_handle",
    r"std::terminate\(\)|vtable for __cxxabiv1::.*|__once_\w+",
    # strings and vectors: growth, and the abort when they are misused
    r"std::(__cxx11::)?basic_string<char.*",
    r"std::__throw_(length_error|logic_error|out_of_range|out_of_range_fmt|bad_alloc|bad_array_new_length|bad_variant_access|bad_optional_access)\(.*\)",
    r"std::__glibcxx_assert_fail\(.*\)|std::__replacement_assert\(.*\)",
    r"std::(bad_variant_access|exception|type_info|bad_cast)::.*|(vtable|typeinfo|typeinfo name) for std::(bad_variant_access|exception|bad_cast).*",
    # maps and sets: they iterate in the order of their keys
    r"std::_Rb_tree_\w+\(.*\)",
    # programmer errors: the program ends. MSM asserts; variants abort where exceptions are off.
    r"abort|__assert_fail",
    r"fprintf|fputs|fwrite|stderr|__fprintf_chk|fputc",
    # sanitizer builds
    r"__(asan|ubsan|tsan|sanitizer)_\w+",
]
# The simulator may use these as well. No containers that iterate by hash: their order may depend on addresses.
ALLOWED_TO_SIM = [
    # lists: they iterate in the order of insertion
    r"std::__detail::_List_node_base::_M_\w+\(.*\)",
    # text in memory: scenarios are read, lives are printed
    r"((VTT|vtable) for )?std::(__cxx11::)?basic_([io]?stringstream|stringbuf|ios|streambuf)<char.*",
    r"std::basic_istream<char.*std::(getline|operator>>)<char.*|std::basic_ostream<char.*std::__ostream_insert<char.*",
    r"std::basic_ostream<char.*std::operator<< <std::char_traits<char> >\(.*, char const\*\)",
    r"std::ostream::(put|operator<<)\(.*\)|std::ostream& std::ostream::_M_insert<.*",
    r"std::(ios_base::~?ios_base|locale::~?locale|ctype<char>::_M_widen_init)\(\).*",
    r"snprintf|__snprintf_chk|strtoull?",
    # what memory holds before it is written: differs on purpose when a life is run a second time
    r"mallopt",
    # stable sorting, the errors of misused values
    r"std::nothrow|std::__throw_(bad_function_call|bad_cast)\(\)",
]
# Lives in parallel, one world per thread. No world knows of another.
BESIDE_EACH_OTHER = re.compile(r"pthread_mutex_(un)?lock|std::__throw_system_error\(.*\)|(typeinfo for )?std::thread::.*")
LISTS = {"core": ALLOWED, "sim": ALLOWED + ALLOWED_TO_SIM}
NAMES = {"core": "the pure core", "sim": "the simulator"}
OURS = re.compile(r".*\bquorate::.*")
# Only require_failed prints.
PRINTING = re.compile(r"(fprintf|fputs|fwrite|stderr|__fprintf_chk|fputc)\Z")


def undefined(nm, library):
    """(object file, demangled symbol) of everything the library wants from others."""
    output = subprocess.run(
        [nm, "--undefined-only", "--demangle", "--no-weak", library],
        check=True, capture_output=True, text=True,
    ).stdout
    member = ""
    for line in output.splitlines():
        if line.endswith(".o:"):
            member = line[:-1]
        elif line.strip().startswith("U "):
            yield member, line.strip()[2:].strip()


def problem_with(layer, member, symbol):
    symbol = symbol.split("@")[0]
    if OURS.match(symbol):
        return None
    if PRINTING.match(symbol) and "check.cpp" not in member:
        return f"{member}: {symbol}: only core/base/check.cpp prints"
    if layer == "sim" and "enumerate.cpp" in member and BESIDE_EACH_OTHER.fullmatch(symbol):
        return None
    if not any(re.fullmatch(allowed, symbol) for allowed in LISTS[layer]):
        return f"{member}: {symbol}: {NAMES[layer]} may not need this"
    return None


def problems(nm, layer, libraries):
    seen = 0
    for library in libraries:
        for member, symbol in undefined(nm, library):
            seen += 1
            found = problem_with(layer, member, symbol)
            if found:
                yield f"{library}: {found}"
    if seen == 0:
        yield "nm reported nothing at all; the check is blind"


def main():
    found = sorted(set(problems(sys.argv[1], sys.argv[2], sys.argv[3:])))
    print("\n".join(found) or f"{NAMES[sys.argv[2]]} needs nothing that could make two lives of one")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
