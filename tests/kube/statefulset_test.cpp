// The simulator's StatefulSet controller, compared with the real one after every step. No kubelet
// runs these pods: the test writes their status, and a finalizer keeps them terminating.
#include "sim/world/statefulset.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <sstream>

#include "adapters/json/field.hpp"
#include "tests/kube/support/lab.hpp"

namespace quorate::kube_e2e {
namespace {

class Controller : public testing::TestWithParam<PodManagement> {
  protected:
    void SetUp() override {
        if (!is_here()) GTEST_SKIP() << "no cluster is here: tools/e2e-kube test brings one up";
        static int count = 0;
        // The objects stay, and another run of this program may use the same cluster.
        name_ = "unscheduled" + std::to_string(::getpid()) + "x" + std::to_string(++count);
        const Json labels = {{"app", name_}};
        const Json set = {{"apiVersion", "apps/v1"},
                          {"kind", "StatefulSet"},
                          {"metadata", {{"name", name_}}},
                          {"spec",
                           {{"replicas", desired_.replicas},
                            {"podManagementPolicy",
                             GetParam() == PodManagement::ordered ? "OrderedReady" : "Parallel"},
                            {"selector", {{"matchLabels", labels}}},
                            {"template",
                             {{"metadata",
                               {{"labels", labels},
                                {"annotations", {{"version", "1"}}},
                                {"finalizers", {"example.com/hold"}}}},
                              {"spec",
                               {{"schedulerName", "none"},
                                {"containers", {{{"name", "dummy"}, {"image", "none"}}}}}}}}}}};
        const auto made = api().create(resource(), set, seconds(20));
        ASSERT_TRUE(made && made->ok());
        compare("the creation");
        play("ready 0  ready 1  ready 2");
    }

    // Steps are pairs: template VERSION, scale COUNT, and ready, unready, delete or end ORDINAL.
    // A step for a pod that does not exist, or `end` for one that is not terminating, does nothing.
    void play(const std::string& steps) {
        std::istringstream words(steps);
        std::string verb;
        for (std::uint32_t number = 0; !HasFailure() && words >> verb >> number;) {
            take_step(verb, number);
            compare(verb + " " + std::to_string(number));
        }
    }

  private:
    kube::Resource resource() const { return {"apps/v1", "statefulsets", "default", name_}; }
    kube::Resource pod(std::size_t ordinal) const {
        return {"v1", "pods", "default", name_ + "-" + std::to_string(ordinal)};
    }
    // Repeats the write when a controller has changed the object meanwhile.
    static void change(const kube::Resource& what, const char* path, const Json& value) {
        ASSERT_TRUE(eventually([&] {
            Json changed = object(what);
            changed[Json::json_pointer(path)] = value;
            const auto answer = api().replace(what, changed, seconds(20));
            return answer && answer->ok();
        }));
    }

    void take_step(const std::string& verb, std::uint32_t number) {
        if (verb == "template") {
            version_ = number;
            return change(resource(), "/spec/template/metadata/annotations/version",
                          std::to_string(number));
        }
        if (verb == "scale") {
            desired_.replicas = number;
            return change(resource(), "/spec/replicas", number);
        }
        sim::ObservedPod& modelled = pods_.at(number);
        if (!modelled.exists) return;
        if (verb == "delete") {
            modelled.terminating = true;
            ASSERT_TRUE(api().remove(pod(number), seconds(20)));
        } else if (verb == "end" && modelled.terminating) {
            modelled = {};
            change(pod(number), "/metadata/finalizers", Json::array());
        } else if (verb != "end") {
            modelled.ready = verb == "ready";
            const Json ready = {{"type", "Ready"}, {"status", modelled.ready ? "True" : "False"}};
            const Json status = {{"phase", "Running"}, {"conditions", Json::array({ready})}};
            ASSERT_TRUE(api().patch_status(pod(number), {{"status", status}}, seconds(20)));
        }
    }

    void settle_model() {
        for (bool acted = true; std::exchange(acted, false);) {
            for (std::size_t i = 0; i < pods_.size(); ++i)
                pods_[i].outdated = pods_[i].exists && versions_[i] != version_;
            const sim::PodActions actions = sim::reconcile_statefulset(desired_, pods_);
            for (std::size_t i = 0; i < pods_.size(); ++i) {
                if (actions[i] == sim::PodAction::none) continue;
                acted = true;
                if (actions[i] == sim::PodAction::remove) pods_[i].terminating = true;
                if (actions[i] == sim::PodAction::create) versions_[i] = version_;
                pods_[i].exists = true;
            }
        }
    }

    // For each pod its version, with "!" if it is terminating; "-": there is none.
    std::string modelled_pods() const {
        std::string text;
        for (std::size_t i = 0; i < compared; ++i)
            text += !pods_[i].exists
                        ? "- "
                        : std::to_string(versions_[i]) + (pods_[i].terminating ? "! " : " ");
        return text;
    }
    std::string real_pods() const {
        std::string text;
        for (std::size_t i = 0; i < compared; ++i) {
            const Json real = object(pod(i));
            text += text_field(real, "/metadata/annotations/version", "-") +
                    (field(real, "/metadata/deletionTimestamp").is_null() ? " " : "! ");
        }
        return text;
    }

    // A change of the spec that means nothing makes the controller report another whole pass. So
    // the comparison also sees what the controller does beyond the model.
    void compare(const std::string& step) {
        settle_model();
        eventually([&] { return real_pods() == modelled_pods(); });
        change(resource(), "/spec/revisionHistoryLimit", ++history_limit_);
        ASSERT_TRUE(eventually([&] {
            const Json set = object(resource());
            return field(set, "/status/observedGeneration") == field(set, "/metadata/generation");
        }));
        ASSERT_EQ(real_pods(), modelled_pods()) << "after " << step;
    }

    static constexpr std::size_t compared = 5;
    std::string name_;
    Desired desired_{3, GetParam()};
    std::uint32_t version_ = 1;
    int history_limit_ = 10;
    sim::ObservedPods pods_{};
    std::array<std::uint32_t, limits::replicas_max> versions_{};
};

TEST_P(Controller, RollsHealthyPods) {
    play("template 2  end 2  ready 2  end 1  ready 1  end 0  ready 0");
}

TEST_P(Controller, RollsWhileALowerPodIsNotReady) {
    play("unready 0  template 2  end 2  ready 2  end 1  ready 1  ready 0  end 2  ready 2");
}

TEST_P(Controller, RollsWhileTheLastPodIsNotReady) {
    play("unready 2  template 2  end 2  ready 2  unready 1  end 1  ready 1");
}

TEST_P(Controller, RollsWhileAPodTerminates) {
    play("delete 0  template 2  end 2  ready 2  end 0  ready 0  end 2  ready 2");
}

TEST_P(Controller, RollsBackFromAPodThatNeverGotReady) {
    play("template 2  end 2  template 1  end 2  delete 2  end 2  ready 2");
}

TEST_P(Controller, ReplacesPodsThatWereAllDeleted) {
    play("delete 0  delete 1  delete 2  end 2  end 0  ready 0  end 1  ready 1  ready 2");
}

TEST_P(Controller, ScalesDuringARollout) {
    play(
        "template 2  scale 5  end 2  ready 2  ready 3  ready 4  unready 0  scale 2  end 4  "
        "ready 0  end 4  end 3  end 2  end 1  scale 0  end 1  end 0");
}

INSTANTIATE_TEST_SUITE_P(StatefulSet, Controller,
                         testing::Values(PodManagement::parallel, PodManagement::ordered),
                         [](const auto& one) {
                             return one.param == PodManagement::ordered ? "OrderedReady"
                                                                        : "Parallel";
                         });

}  // namespace
}  // namespace quorate::kube_e2e
