// quorate.proto describes what the core writes: every field number and type, and nothing else.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>
#include <string>

#include "core/model/decision.hpp"
#include "core/model/state.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/shape.hpp"
#include "tests/support/enum_names.hpp"
#include "tests/support/schema.hpp"

namespace quorate {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using wire::Shape;

// The type as protobuf names it.
std::string TypeOf(const Shape& shape) {
    if (shape.kind == Shape::Kind::text) return "bytes";
    if (shape.kind != Shape::Kind::number) return "message";
    if (shape.coding == Shape::Coding::enumerated) return "enum";
    if (shape.coding == Shape::Coding::fixed) return "fixed64";
    if (shape.coding == Shape::Coding::zigzag) return shape.size == 8 ? "sint64" : "sint32";
    return shape.values == 2 ? "bool" : shape.size == 8 ? "uint64" : "uint32";
}

// Compares a struct with its message, including everything inside.
class Comparison {
  public:
    void Compare(const Shape& shape, const Descriptor& message) {
        if (!seen_.insert(message.name()).second) return;
        int fields = 0;
        for (const wire::Field& field : shape.wire) {
            const std::string where = message.name() + " " + std::to_string(field.number);
            if (field.shape->kind != Shape::Kind::variant) {
                ++fields;
                CompareField(*field.shape, message.FindFieldByNumber(Number(field)), where);
                continue;
            }
            for (const wire::Field& each : field.shape->fields) {
                if (each.number == 0) continue;
                ++fields;
                const auto* one = message.FindFieldByNumber(Number(field) + Number(each) - 1);
                ASSERT_NE(one, nullptr) << where << ": alternative " << each.number;
                EXPECT_NE(one->real_containing_oneof(), nullptr) << one->full_name();
                CompareField(*each.shape, one, where);
            }
        }
        EXPECT_EQ(fields, message.field_count()) << message.name() << " has other fields";
    }

    const std::set<std::string>& seen() const { return seen_; }

  private:
    static int Number(const wire::Field& field) { return static_cast<int>(field.number); }

    void CompareField(const Shape& shape, const FieldDescriptor* field, const std::string& where) {
        ASSERT_NE(field, nullptr) << where << " is not in quorate.proto";
        const bool is_repeated = shape.kind == Shape::Kind::list || shape.kind == Shape::Kind::map;
        const Shape& value = shape.element == nullptr ? shape : *shape.element;
        EXPECT_EQ(field->is_repeated(), is_repeated) << field->full_name();
        EXPECT_EQ(TypeOf(value), field->type_name()) << field->full_name();
        EXPECT_TRUE(shape.kind != Shape::Kind::optional || field->has_presence())
            << field->full_name();
        if (field->enum_type() != nullptr) {
            EXPECT_EQ(field->enum_type()->value_count(), static_cast<int>(value.values) + 1)
                << field->full_name();
        }
        if (field->message_type() != nullptr) Compare(value, *field->message_type());
    }

    std::set<std::string> seen_;
};

TEST(WireSchema, HasTheFieldsOfTheCore) {
    Comparison all;
    const auto compare = [&all](const Shape& shape, const char* message) {
        all.Compare(shape, *test::schema().FindMessageTypeByName(message));
    };
    compare(wire::shape_of<Event>(), "Event");
    compare(wire::shape_of<Decision>(), "Decision");
    compare(wire::shape_of<State>(), "State");
    compare(wire::shape_of<wire::JournalEntry>(), "JournalRecord");
    // All messages except enums, those for JSON, and Envelope, for readers without this release.
    for (int i = 0; i < test::schema().message_type_count(); ++i) {
        const Descriptor& message = *test::schema().message_type(i);
        const bool is_other = message.enum_type_count() > 0 ||
                              message.name().ends_with("Document") || message.name() == "Envelope";
        EXPECT_TRUE(is_other || all.seen().contains(message.name()))
            << message.name() << " is not written";
    }
}

// JSON has texts where the journal has bytes. Both use the same field numbers.
TEST(WireSchema, HasTheRecordTwice) {
    for (const std::string name : {"ClusterRecord", "ReplicaEntry", "Rebuild"}) {
        const Descriptor& record = *test::schema().FindMessageTypeByName(name);
        const Descriptor& document = *test::schema().FindMessageTypeByName(name + "Document");
        ASSERT_EQ(record.field_count(), document.field_count());
        for (int i = 0; i < record.field_count(); ++i) {
            EXPECT_EQ(record.field(i)->name(), document.field(i)->name());
            EXPECT_EQ(record.field(i)->number(), document.field(i)->number());
            if (record.field(i)->type() != FieldDescriptor::TYPE_BYTES)
                EXPECT_EQ(record.field(i)->type(), document.field(i)->type());
            else
                EXPECT_EQ(document.field(i)->type(), FieldDescriptor::TYPE_STRING);
        }
    }
}

// The builds of feature level 0 include some that refuse an unknown field, also one that is zero.
TEST(WireSchema, WritesAFieldOfAHigherLevelOnlyWhenItIsUsed) {
    for (const auto& [name, last_of_level_0] : {std::pair{"ClusterRecordDocument", 15},
                                                {"ReplicaEntryDocument", 17},
                                                {"RebuildDocument", 5},
                                                {"OperationDocument", 5},
                                                {"Restore", 4},
                                                {"Rollout", 4},
                                                {"Downgrade", 2}}) {
        const Descriptor& document = *test::schema().FindMessageTypeByName(name);
        for (int i = 0; i < document.field_count(); ++i) {
            const FieldDescriptor& field = *document.field(i);
            EXPECT_TRUE(field.number() <= last_of_level_0 || field.has_presence())
                << field.full_name() << " must be `optional` or a message";
        }
    }
}

// The core's enum counts from 0 and the wire's from 1. Order and names are the same.
template <class Enum>
void ExpectTheSameNames(const std::string& message) {
    std::vector<std::string_view> wire;
    const auto* values = test::schema().FindMessageTypeByName(message)->FindEnumTypeByName("Value");
    ASSERT_EQ(values->value(0)->name(), "unset");
    for (int i = 1; i < values->value_count(); ++i) {
        EXPECT_EQ(values->value(i)->number(), i);
        wire.push_back(values->value(i)->name());
    }
    EXPECT_EQ(test::enumerators<Enum>(), wire)
        << message << ": append to both; a number that is given stays given";
}

TEST(WireEnums, AreThoseOfTheCore) {
    ExpectTheSameNames<ExitClass>("ExitClass");
    ExpectTheSameNames<Refusal>("Refusal");
    ExpectTheSameNames<DiskShape>("DiskShape");
    ExpectTheSameNames<Freshness>("Freshness");
    ExpectTheSameNames<PodManagement>("PodManagement");
    ExpectTheSameNames<RecordStage>("RecordStage");
    ExpectTheSameNames<VolumeClaim>("VolumeClaim");
    ExpectTheSameNames<Machine>("Machine");
    ExpectTheSameNames<Verdict>("Verdict");
    ExpectTheSameNames<ReplicaPhase>("ReplicaPhase");
    ExpectTheSameNames<VolumePhase>("VolumePhase");
    ExpectTheSameNames<ProcessPhase>("ProcessPhase");
    ExpectTheSameNames<MemberPhase>("MemberPhase");
    ExpectTheSameNames<ClusterPhase>("ClusterPhase");
    ExpectTheSameNames<ChangePhase>("ChangePhase");
    ExpectTheSameNames<LeasePhase>("LeasePhase");
    ExpectTheSameNames<AlarmPhase>("AlarmPhase");
    ExpectTheSameNames<SpacePhase>("SpacePhase");
    ExpectTheSameNames<BackupPhase>("BackupPhase");
    ExpectTheSameNames<OperationStage>("OperationStage");
    ExpectTheSameNames<RequestPhase>("RequestPhase");
    ExpectTheSameNames<RestorePhase>("RestorePhase");
    ExpectTheSameNames<RolloutPhase>("RolloutPhase");
    ExpectTheSameNames<RestartPhase>("RestartPhase");
    ExpectTheSameNames<FormerDataKind>("FormerDataKind");
    ExpectTheSameNames<DeletionCause>("DeletionCause");
    ExpectTheSameNames<RetentionPhase>("RetentionPhase");
    ExpectTheSameNames<TuningPhase>("TuningPhase");
    ExpectTheSameNames<DowngradePhase>("DowngradePhase");
    ExpectTheSameNames<FeaturesPhase>("FeaturesPhase");
    ExpectTheSameNames<MaintenancePhase>("MaintenancePhase");
    ExpectTheSameNames<ActionKind>("ActionKind");
    ExpectTheSameNames<HashVerdict>("HashVerdict");
}

std::string Tags() {
    std::ostringstream text;
    for (int i = 0; i < test::schema().message_type_count(); ++i) {
        const auto* message = test::schema().message_type(i);
        text << message->name() << "\n";
        for (int j = 0; j < message->enum_type_count(); ++j)
            for (int k = 0; k < message->enum_type(j)->value_count(); ++k)
                text << "  " << message->enum_type(j)->value(k)->number() << " "
                     << message->enum_type(j)->value(k)->name() << "\n";
        for (int j = 0; j < message->field_count(); ++j) {
            const auto* field = message->field(j);
            text << "  " << field->number() << " " << field->name() << " "
                 << (field->is_repeated() ? "repeated " : "")
                 << (field->message_type() != nullptr ? field->message_type()->name()
                     : field->enum_type() != nullptr ? field->enum_type()->containing_type()->name()
                                                     : std::string(field->type_name()))
                 << (field->real_containing_oneof() != nullptr
                         ? " of " + field->real_containing_oneof()->name()
                         : "")
                 << "\n";
        }
    }
    return text.str();
}

// Lines may be added. An existing line is never changed or removed (`reserved`). Run with
// QUORATE_REWRITE=1 after an addition.
TEST(WireTags, AreThoseOfEveryRelease) {
    const char* folder = std::getenv("QUORATE_GOLDEN");
    if (folder == nullptr) GTEST_SKIP() << "QUORATE_GOLDEN is not set";
    const std::string path = std::string(folder) + "/wire_tags.txt";
    if (std::getenv("QUORATE_REWRITE") != nullptr) std::ofstream(path) << Tags();
    std::stringstream golden;
    golden << std::ifstream(path).rdbuf();
    EXPECT_EQ(Tags(), golden.str());
}

}  // namespace
}  // namespace quorate
