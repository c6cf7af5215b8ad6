# Debian 12 with the GCC and the Python that Quorate needs, both from conda-forge.
FROM debian:12
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates build-essential
RUN micromamba create --yes --prefix /opt/gcc --channel conda-forge gxx_impl_linux-64=16 \
 && micromamba create --yes --prefix /opt/python --channel conda-forge python=3.15 \
 && ln -s /opt/python/bin/python3 /usr/local/bin/

# That GCC would use a C library of its own, to which Debian's libraries do not fit. Programs find its
# libstdc++ through the loader's cache.
RUN printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-g++ --sysroot=/ "$@"\n' >/usr/local/bin/c++ \
 && chmod 755 /usr/local/bin/c++ && ln -s c++ /usr/local/bin/g++ \
 && echo /opt/gcc/lib >/etc/ld.so.conf.d/00-gcc.conf && ldconfig
