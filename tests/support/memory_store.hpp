// A store of backups in memory.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "adapters/object_store/object_store.hpp"

namespace quorate::test {

class MemoryStore final : public store::ObjectStore {
  public:
    Result<std::vector<store::Object>> objects() override {
        ++lists;
        std::vector<store::Object> all;
        for (const auto& [name, bytes] : bytes_of)
            all.push_back({name, bytes.size()});
        return all;
    }
    Result<void> read(const std::string& name, const store::Sink& to) override {
        const auto found = bytes_of.find(name);
        return found == bytes_of.end() ? refused("is not there", name) : to(found->second);
    }
    Result<std::unique_ptr<store::Upload>> create(const std::string& name) override {
        if (bytes_of.contains(name)) return refused("exists", name);
        return std::make_unique<Writing>(bytes_of, name);
    }
    Result<void> remove(const std::string& name) override {
        const std::lock_guard lock(removing_);  // several objects are deleted at once
        bytes_of.erase(name);
        return {};
    }

    std::map<std::string, std::string> bytes_of;
    int lists = 0;  // how often all objects were listed

  private:
    std::mutex removing_;

    struct Writing final : store::Upload {
        Writing(std::map<std::string, std::string>& all, std::string name)
            : objects(all), object(std::move(name)) {}
        Result<void> write(std::string_view bytes) override {
            content += bytes;
            return {};
        }
        Result<void> finish() override {
            objects[object] = content;
            return {};
        }
        std::map<std::string, std::string>& objects;
        std::string object;
        std::string content;
    };
};

}  // namespace quorate::test
