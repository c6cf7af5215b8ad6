// What happens when another program writes to the record's ConfigMap or to the Lease of authority.
// Rules for every store are in tests/contract/store.
#include <gtest/gtest.h>

#include <memory>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/store.hpp"
#include "tests/contract/kube/api_server.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::kube {
namespace {

constexpr Span answer_time = minutes(1);

class ForeignWrites : public ::testing::Test {
  protected:
    ForeignWrites() { EXPECT_TRUE(replace_file(pki_ / "ca.key", "the key of this cluster")); }

    void write(const Resource& resource, const std::function<void(Json&)>& change) {
        const auto there = client_->get(resource, Read::quorum, answer_time);
        ASSERT_TRUE(there->ok());
        Json object = there->body;
        change(object);
        ASSERT_TRUE(client_->replace(resource, object, answer_time)->ok());
    }
    void write_lease(const Json& spec) {
        write(authority_of(names_), [&](Json& lease) { lease["spec"].update(spec); });
    }
    WriteRecord next(std::uint64_t revision) {
        ClusterRecord record;
        record.revision = RecordRevision{revision};
        record.lineage = Lineage{"ours"};
        return {RecordRevision{revision - 1}, record, {}};
    }

    const quorate::test::TempDir pki_;
    const std::shared_ptr<const Client> client_ = test::shared_server().client();
    const Names names_{test::fresh_name(), "default"};
    int warnings_ = 0;
    ApiStore store_{client_, names_, Ordinal{0}, answer_time,
                    machine::Seal(pki_.path(), [this](const std::string&) { ++warnings_; })};
};

TEST_F(ForeignWrites, ARecordThatAnotherProgramChangedCountsAsNone) {
    ASSERT_FALSE(store_.swap(next(1))->conflict);
    write(record_of(names_), [](Json& object) {
        std::string text = object["data"]["record.json"];
        text.replace(text.find("ours"), 4, "mine");
        object["data"]["record.json"] = text;
    });
    EXPECT_EQ(std::nullopt, *store_.record());
    EXPECT_EQ(std::nullopt, *store_.record());
    EXPECT_EQ(1, warnings_);
    EXPECT_FALSE(store_.swap(next(1))->conflict) << "the agents' record is put back over it";
    EXPECT_EQ(Lineage{"ours"}, (*store_.record())->lineage);
}

TEST_F(ForeignWrites, ARecordThatAnotherProgramEmptiedIsWrittenAgain) {
    ASSERT_FALSE(store_.swap(next(1))->conflict);
    write(record_of(names_), [](Json& object) { object.erase("data"); });
    EXPECT_EQ(std::nullopt, *store_.record());
    EXPECT_EQ(1, warnings_);
    EXPECT_FALSE(store_.swap(next(1))->conflict);
    EXPECT_EQ(Lineage{"ours"}, (*store_.record())->lineage);
}

TEST_F(ForeignWrites, ALeaseForDecadesIsNotWaitedFor) {
    ASSERT_TRUE(store_.acquire(seconds(5)));
    write_lease({{"holderIdentity", "stranger"}, {"leaseDurationSeconds", 2147483647}});
    EXPECT_FALSE(store_.acquire(minutes(1))) << "it was first seen just now";
    const Instant give_up = clock::since_boot() + minutes(2);
    bool is_taken = false;
    while (!is_taken && clock::since_boot() < give_up)
        is_taken = store_.acquire(milliseconds(1)).has_value();
    EXPECT_TRUE(is_taken);
}

TEST_F(ForeignWrites, AFenceAtItsEndIsNotCountedOnFrom) {
    const Fence before = *store_.acquire(seconds(5));
    write_lease({{"leaseTransitions", 2147483647}});
    const auto fence = store_.acquire(seconds(5));
    ASSERT_TRUE(fence);
    EXPECT_LT(fence->value, 100U);
    EXPECT_TRUE(*store_.holds(*fence, Span{}));
    EXPECT_GE(*fence, before);
}

TEST(ForeignObjects, OfUnexpectedTypesAreRefusedInWords) {
    const Names names{"quorate", "default"};
    for (const char* text :
         {"null", "7", "\"text\"", "[]", "[{}]", R"({"spec": [], "data": []})",
          R"({"spec": {"replicas": "3"}, "data": {"record.json": 7, "ca.crt": {}}})",
          R"({"spec": {"replicas": -1}, "data": "text"})"}) {
        const Json object = Json::parse(text);
        EXPECT_FALSE(record_in(object, names)) << text;
        EXPECT_FALSE(ca_in(object, "the Secret")) << text;
        const auto desired = desired_in(object, names);
        EXPECT_TRUE(!desired || desired->replicas == 1) << text << ": Kubernetes' own default";
    }
}

}  // namespace
}  // namespace quorate::kube
