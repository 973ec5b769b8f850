# Builds the two libraries in $(BUILD). Programs find them through LD_LIBRARY_PATH.
BUILD ?= build
CFLAGS ?= -O2 -g -Wall -Wextra

# The library's threads may outlast a dlclose, so `nodelete` keeps its code in memory.
NEEDED = -std=gnu11 -D_GNU_SOURCE -fPIC -fvisibility=hidden -pthread -shared -Wl,-z,nodelete
SOURCES = $(wildcard src/*.c)

all: $(BUILD)/libdlm.so $(BUILD)/libdlm_lt.so

$(BUILD)/libdlm.so.3: THREADED = 1
$(BUILD)/libdlm_lt.so.3: THREADED = 0
$(BUILD)/libdlm.so.3 $(BUILD)/libdlm_lt.so.3: $(SOURCES) $(wildcard src/*.h) Makefile
	@mkdir -p $(@D)
	$(CC) $(NEEDED) -DTHREADED=$(THREADED) $(CPPFLAGS) $(CFLAGS) $(LDFLAGS) \
		-Wl,-soname,$(@F) -o $@ $(SOURCES) -lrt

$(BUILD)/%.so: $(BUILD)/%.so.3
	ln -sf $(<F) $@

clean:
	rm -f $(BUILD)/libdlm.so $(BUILD)/libdlm.so.3 $(BUILD)/libdlm_lt.so $(BUILD)/libdlm_lt.so.3

.PHONY: all clean
